package io.tidelog.it;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.jar.Attributes;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A package with the real scripts, laid out without a build: its jar names the test class path. */
final class PackageTree {
  /** The checkout. Tests run in the directory of their module. */
  static final Path PROJECT = Path.of("").toAbsolutePath().getParent();

  /** Prints its arguments, or imitates a training run. With HANG set, that run never gets ready. */
  private static final String FAKE_JAVA =
      """
      #!/bin/bash
      for argument; do
        case $argument in -XX:AOTConfiguration=*) recording=${argument#*=} ;; -XX:AOTCache=*) cache=${argument#*=} ;; esac
      done
      case $* in
        *AOTMode=record*) echo "$* ${JAVA_TOOL_OPTIONS:-}" >"$recording" ;;
        *AOTMode=create*) mv "$recording" "$cache"; exit ;;
      esac
      case $* in
        *'Rehearsal serve'* | *'Rehearsal cluster'*)
          trap 'exit 0' TERM
          if [ -n "${HANG:-}" ]; then echo $$ >"$HANG"; else echo 'Tidelog is ready at 127.0.0.1:1, data in x'; fi
          until read -r -t 0.1 || [ $? -le 128 ]; do :; done
          ;;
        *Rehearsal*) ;;
        *) printf '%s\\n' "$@" "listeners=${KAFKA_LISTENERS:-} ${KAFKA_ADVERTISED_LISTENERS:-}" ;;
      esac
      """;

  private PackageTree() {}

  /** Lays out the package, and returns its launcher. */
  static Path create(Path root) throws IOException {
    try (Stream<Path> scripts = Files.list(PROJECT.resolve("cli/src/main/launcher"))) {
      for (Path script : scripts.toList()) {
        copy(script, root.resolve("libexec").resolve(script.getFileName()));
      }
    }
    Manifest manifest = new Manifest();
    Attributes attributes = manifest.getMainAttributes();
    attributes.put(Attributes.Name.MANIFEST_VERSION, "1.0");
    attributes.put(Attributes.Name.MAIN_CLASS, "io.tidelog.cli.Tidelog");
    attributes.put(
        Attributes.Name.CLASS_PATH,
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
            .map(entry -> Path.of(entry).toUri().toString())
            .collect(Collectors.joining(" ")));
    Path app = Files.createDirectories(root.resolve("app"));
    new JarOutputStream(Files.newOutputStream(app.resolve("tidelog.jar")), manifest).close();
    Files.writeString(app.resolve("build-id"), "1\n");
    for (String name :
        List.of("kafka-server-start.sh", "kafka-server-stop.sh", "kafka-storage.sh")) {
      copy(PROJECT.resolve("dist/package/bin").resolve(name), root.resolve("bin").resolve(name));
    }
    return copy(PROJECT.resolve("dist/package/bin/tidelog"), root.resolve("bin/tidelog"));
  }

  /** Creates a JRE 25 whose {@code java} is a script, to observe the launcher without a JVM. */
  static Path fakeJava(Path home) throws IOException {
    Path java = Files.createDirectories(home.resolve("bin")).resolve("java");
    Files.writeString(java, FAKE_JAVA);
    if (!java.toFile().setExecutable(true)) {
      throw new IOException("cannot make " + java + " executable");
    }
    Files.writeString(home.resolve("release"), "JAVA_VERSION=\"25.0.1\"\n");
    return home;
  }

  static Path copy(Path from, Path to) throws IOException {
    Files.createDirectories(to.getParent());
    return Files.copy(from, to, StandardCopyOption.COPY_ATTRIBUTES);
  }
}
