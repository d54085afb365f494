package io.tidelog.embedded;

import java.io.File;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.MalformedURLException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLConnection;
import java.net.URLStreamHandler;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * The jars of the broker and its libraries, which this artifact carries. When a lookup first
 * reaches a jar, it is copied to a private file, opened and deleted. Not even a killed JVM leaves
 * the open jars behind. Thread-safe.
 *
 * <p>Each JVM copies the jars anew. A cache on disk would need cleanup and protection against
 * tampering, to save one copy.
 */
final class BundledJars {
  private static final String ROOT = "META-INF/tidelog/";
  private static final int COPY_BYTES = 64 << 10;

  /** Searched first, so that a startup does not copy the codecs and other libraries. */
  private static final List<String> FOR_STARTUP =
      List.of("lib/tidelog-", "lib/kafka-", "lib/slf4j-", "lib/pcollections-");

  private final ClassLoader artifact;
  private final List<String> names;

  /** The open jars, for the first of the names. */
  private final List<ZipFile> jars = new CopyOnWriteArrayList<>();

  private BundledJars(ClassLoader artifact, List<String> names) {
    this.artifact = artifact;
    this.names = names;
  }

  /** Returns null if the classes were not packaged, as in an IDE. */
  static BundledJars of(ClassLoader artifact) throws IOException {
    List<String> all;
    try (InputStream list = artifact.getResourceAsStream(ROOT + "classpath")) {
      if (list == null) {
        return null;
      }
      all = List.of(new String(list.readAllBytes(), StandardCharsets.UTF_8).trim().split(",", -1));
    }
    Set<String> ordered = new LinkedHashSet<>();
    for (String prefix : FOR_STARTUP) {
      for (String name : all) {
        if (name.startsWith(prefix)) {
          ordered.add(name);
        }
      }
    }
    ordered.addAll(all);
    BundledJars jars = new BundledJars(artifact, List.copyOf(ordered));
    jars.jar(0); // An unusable temporary directory fails here, and not as a missing class.
    return jars;
  }

  private ZipFile jar(int index) throws IOException {
    if (index >= jars.size()) {
      synchronized (this) {
        while (index >= jars.size()) {
          jars.add(open(names.get(jars.size())));
        }
      }
    }
    return jars.get(index);
  }

  private ZipFile open(String name) throws IOException {
    File copy = Scratch.newFile().toFile();
    try {
      copy(ROOT + name, copy);
      return new ZipFile(copy, ZipFile.OPEN_READ | ZipFile.OPEN_DELETE);
    } finally {
      copy.delete(); // Windows keeps the name until the JVM ends.
    }
  }

  private void copy(String resource, File target) throws IOException {
    try (InputStream in = artifact.getResourceAsStream(resource);
        OutputStream out = new FileOutputStream(target)) {
      if (in == null) {
        throw new NoSuchFileException(resource, null, "missing from tidelog-embedded");
      }
      byte[] buffer = new byte[COPY_BYTES];
      for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
        out.write(buffer, 0, count);
      }
    }
  }

  /** The contents of the first entry with this name, or null. */
  byte[] read(String name) throws IOException {
    for (int i = 0; i < names.size(); i++) {
      ZipFile jar = jar(i);
      ZipEntry entry = jar.getEntry(name);
      if (entry != null) {
        byte[] bytes = new byte[Math.toIntExact(entry.getSize())];
        try (InputStream in = jar.getInputStream(entry)) {
          in.readNBytes(bytes, 0, bytes.length);
        }
        return bytes;
      }
    }
    return null;
  }

  /** A URL for each entry with this name, up to the limit. */
  List<URL> find(String name, int limit) throws IOException {
    List<URL> found = new ArrayList<>();
    for (int i = 0; i < names.size() && found.size() < limit; i++) {
      ZipFile jar = jar(i);
      ZipEntry entry = jar.getEntry(name);
      if (entry != null) {
        found.add(new EntryHandler(jar, entry).url(names.get(i)));
      }
    }
    return found;
  }

  /** Serves one entry. A jar: URL would need the deleted file. */
  private static final class EntryHandler extends URLStreamHandler {
    private final ZipFile jar;
    private final ZipEntry entry;

    EntryHandler(ZipFile jar, ZipEntry entry) {
      this.jar = jar;
      this.entry = entry;
    }

    URL url(String jarName) {
      String path = "/" + jarName.substring(jarName.lastIndexOf('/') + 1) + "!/" + entry.getName();
      try {
        return URL.of(new URI("tidelog-embedded", null, path, null), this);
      } catch (MalformedURLException | URISyntaxException e) {
        throw new IllegalStateException("No URL for " + path, e);
      }
    }

    @Override
    protected URLConnection openConnection(URL url) {
      return new URLConnection(url) {
        @Override
        public void connect() {}

        @Override
        public InputStream getInputStream() throws IOException {
          return jar.getInputStream(entry);
        }
      };
    }
  }
}
