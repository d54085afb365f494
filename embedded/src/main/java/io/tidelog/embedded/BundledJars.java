package io.tidelog.embedded;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLConnection;
import java.net.URLStreamHandler;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * The jars of the broker and its libraries, which this artifact carries. Each is copied to a
 * private directory, opened and deleted at once, so not even a killed JVM leaves them behind.
 */
final class BundledJars {
  private static final String ROOT = "META-INF/tidelog/";
  private static final int COPY_BYTES = 256 << 10;

  private final List<ZipFile> jars;

  private BundledJars(List<ZipFile> jars) {
    this.jars = jars;
  }

  /** Returns null if the classes were not packaged, as in an IDE. */
  static BundledJars open(ClassLoader artifact) throws IOException {
    String names;
    try (InputStream list = artifact.getResourceAsStream(ROOT + "classpath")) {
      if (list == null) {
        return null;
      }
      names = new String(list.readAllBytes(), StandardCharsets.UTF_8).trim();
    }
    List<ZipFile> jars = new ArrayList<>();
    Scratch scratch = new Scratch();
    byte[] buffer = new byte[COPY_BYTES];
    try {
      for (String name : names.split(",", -1)) {
        Path copy = scratch.directory().resolve(name.substring(name.lastIndexOf('/') + 1));
        copy(artifact, ROOT + name, copy, buffer);
        jars.add(new ZipFile(copy.toFile(), ZipFile.OPEN_READ | ZipFile.OPEN_DELETE));
      }
    } catch (IOException e) {
      for (ZipFile jar : jars) {
        jar.close();
      }
      scratch.delete();
      throw e;
    }
    // Windows keeps an open file's name, and the directory with it, until the JVM exits.
    boolean unused = scratch.directory().toFile().delete();
    return new BundledJars(jars);
  }

  private static void copy(ClassLoader artifact, String resource, Path target, byte[] buffer)
      throws IOException {
    try (InputStream in = artifact.getResourceAsStream(resource);
        OutputStream out = Files.newOutputStream(target)) {
      if (in == null) {
        throw new NoSuchFileException(resource, null, "missing from tidelog-embedded");
      }
      for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
        out.write(buffer, 0, count);
      }
    }
  }

  /** The contents of the first entry with this name, or null. */
  byte[] read(String name) throws IOException {
    for (int i = 0; i < jars.size(); i++) {
      ZipEntry entry = jars.get(i).getEntry(name);
      if (entry != null) {
        byte[] bytes = new byte[Math.toIntExact(entry.getSize())];
        try (InputStream in = jars.get(i).getInputStream(entry)) {
          in.readNBytes(bytes, 0, bytes.length);
        }
        return bytes;
      }
    }
    return null;
  }

  /** A URL for each entry with this name. */
  List<URL> find(String name) {
    List<URL> found = new ArrayList<>();
    for (ZipFile jar : jars) {
      ZipEntry entry = jar.getEntry(name);
      if (entry != null) {
        found.add(new EntryHandler(jar, entry).url());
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

    @SuppressWarnings("deprecation") // Its replacement needs Java 20.
    URL url() {
      String path = "/" + Path.of(jar.getName()).getFileName() + "!/" + entry.getName();
      try {
        return new URL("tidelog-embedded", null, -1, path, this);
      } catch (MalformedURLException e) {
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
