package io.tidelog.testkit;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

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
    List<String> command = new ArrayList<>(List.of(java().toString(), "-cp", classPath));
    command.addAll(QUICK_STARTUP);
    command.addAll(List.of(arguments));
    return command;
  }
}
