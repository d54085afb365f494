package io.tidelog.coverage;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Starts the tests of a module as Surefire would, with a temporary directory of their own. */
final class TestJvm {
  static final List<String> MODULES =
      List.of("disk", "record", "storage", "broker", "tiered", "cluster");
  static final Path OUTPUT = Path.of("target", "coverage").toAbsolutePath();

  private TestJvm() {}

  static Path classes(String module) {
    return Path.of(module, "target", "classes").toAbsolutePath();
  }

  static List<String> classPath(String module) throws IOException {
    Path classes = classes(module);
    String libraries = Files.readString(classes.resolveSibling("test.classpath")).strip();
    return Stream.concat(
            Stream.of(classes.resolveSibling("test-classes").toString(), classes.toString()),
            Stream.of(libraries.split(File.pathSeparator)))
        .toList();
  }

  /**
   * Returns the exit code.
   *
   * @param overrides directories whose classes hide those of the build
   * @param arguments JVM options, a main class and its arguments
   */
  static int run(String module, List<Path> overrides, List<String> arguments, Path log)
      throws IOException, InterruptedException {
    List<String> classPath = new ArrayList<>(overrides.stream().map(Path::toString).toList());
    classPath.addAll(classPath(module));
    classPath.add(System.getProperty("java.class.path"));
    Path temporary = Files.createTempDirectory("tests");
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        List.of("-ea", "-Xmx1g", "-Xms200m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
    command.addAll(List.of("-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote"));
    command.addAll(
        List.of(
            "-Djava.io.tmpdir=" + temporary, "-cp", String.join(File.pathSeparator, classPath)));
    command.addAll(arguments);
    Files.createDirectories(log.getParent());
    try {
      return new ProcessBuilder(command)
          .directory(new File(module))
          .redirectErrorStream(true)
          .redirectOutput(log.toFile())
          .start()
          .waitFor();
    } finally {
      deleteTree(temporary);
    }
  }

  static void deleteTree(Path directory) throws IOException {
    for (Path path : tree(directory).stream().sorted(Comparator.reverseOrder()).toList()) {
      Files.delete(path);
    }
  }

  /** The directory and all that it contains, sorted. Empty if it does not exist. */
  static List<Path> tree(Path directory) throws IOException {
    if (!Files.exists(directory)) {
      return List.of();
    }
    try (Stream<Path> paths = Files.walk(directory)) {
      return paths.sorted().toList();
    }
  }
}
