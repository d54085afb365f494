package io.tidelog.testkit;

import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Builds the command line of a JVM that a test starts, with options that favor fast startup. */
public final class ChildJvm {
  /** Bytecode verification and the optimizing compiler cost more than a short run gains by them. */
  public static final List<String> QUICK_STARTUP =
      List.of(
          "-XX:+UseSerialGC",
          "-XX:TieredStopAtLevel=1",
          "-XX:+UnlockDiagnosticVMOptions",
          "-XX:-BytecodeVerificationRemote");

  private ChildJvm() {}

  /** The {@code java} program that runs this test. */
  public static Path java() {
    return Path.of(System.getProperty("java.home"), "bin", "java");
  }

  /** Runs on this test's class path. The arguments are JVM options, a main class and its own. */
  public static List<String> command(String... arguments) {
    return commandOn(System.getProperty("java.class.path"), arguments);
  }

  /** As {@link #command}, on another class path. The caller may add to the list. */
  public static List<String> commandOn(String classPath, String... arguments) {
    List<String> command = new ArrayList<>(List.of(java().toString()));
    command.addAll(classPathOptions(classPath));
    command.addAll(QUICK_STARTUP);
    command.addAll(List.of(arguments));
    return command;
  }

  /**
   * The options for a class path. For this test's own, they add the gate's class archive, which
   * halves the cost of a broker's startup. The JVM requires that the archived jars come first.
   */
  public static List<String> classPathOptions(String classPath) {
    String archive = System.getenv("TEST_CLASS_ARCHIVE");
    if (archive != null
        && classPath.equals(System.getProperty("java.class.path"))
        && Files.exists(Path.of(archive, "jars"))) {
      try {
        List<String> entries = List.of(classPath.split(File.pathSeparator));
        List<String> jars =
            List.of(Files.readString(Path.of(archive, "jars")).split(File.pathSeparator));
        if (entries.containsAll(jars)) {
          List<String> ordered = Stream.concat(jars.stream(), entries.stream()).distinct().toList();
          return List.of(
              "-XX:SharedArchiveFile=" + Path.of(archive, "classes.jsa"),
              "-Xlog:cds*=off",
              "-cp",
              String.join(File.pathSeparator, ordered));
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return List.of("-cp", classPath);
  }

  /**
   * Starts a process, and copies its standard error to {@code System.err}, which the test runner
   * keeps with the test class. An inherited stream would go to the console. {@link Process#destroy}
   * ends the copying, and {@link ProcessHandle#destroy} does not.
   */
  public static Process startLogged(List<String> command) throws IOException {
    Process process = new ProcessBuilder(command).start();
    PrintStream log = System.err;
    Thread copier =
        new Thread(
            () -> {
              try {
                process.errorReader(StandardCharsets.UTF_8).lines().forEach(log::println);
              } catch (UncheckedIOException closed) {
                // The process was destroyed.
              }
            },
            "log-of-" + process.pid());
    copier.setDaemon(true);
    copier.start();
    return process;
  }
}
