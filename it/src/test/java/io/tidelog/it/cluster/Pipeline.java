package io.tidelog.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.ChildJvm;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Another project's program that carries numbers to a topic exactly once, in a JVM of its own. */
abstract class Pipeline implements AutoCloseable {
  static final String OUTPUT = "shop.public.orders";

  /** Numbers with the same remainder stay in order within a partition. */
  static final int KEYS = 6;

  final Path root;
  final String bootstrap;
  private final String classPath;
  private Process process;

  /** Downloads and builds a profile of {@code src/applications/pom.xml}. */
  Pipeline(String profile, Path root, String bootstrap) throws IOException, InterruptedException {
    this.root = root;
    this.bootstrap = bootstrap;
    run(
        List.of(
            "mvn",
            "-B",
            "-q",
            "--file=src/applications/pom.xml",
            "-P" + profile,
            "compile",
            "dependency:build-classpath"));
    Path built = Path.of("target/applications", profile).toAbsolutePath();
    classPath =
        built.resolve("classes")
            + File.pathSeparator
            + Files.readString(built.resolve("classpath"));
  }

  /** Starts the program, or continues where it was killed. */
  abstract void start() throws Exception;

  /** Hands the next number to the program's source. The first is 0. */
  abstract void write(long number) throws Exception;

  /** The number in a value of the output. */
  abstract long numberIn(String value) throws IOException;

  final void launch(String... mainAndArguments) throws IOException {
    // With this file the JVM asks no name server.
    String host = Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
    Path hosts = Files.writeString(root.resolve("hosts"), "127.0.0.1 localhost " + host + "\n");
    List<String> command =
        ChildJvm.commandOn(
            classPath,
            "-Xmx768m",
            "-Djava.io.tmpdir=" + root,
            "-Djdk.net.hosts.file=" + hosts,
            "-Dorg.slf4j.simpleLogger.showDateTime=true");
    command.addAll(List.of(mainAndArguments));
    process = logged(command).start();
  }

  /** Runs a command to its end, which must succeed. */
  final void run(List<String> command) throws IOException, InterruptedException {
    assertThat(logged(command).start().waitFor()).as("%s; see %s", command, log()).isZero();
  }

  final ProcessBuilder logged(List<String> command) {
    return new ProcessBuilder(command)
        .redirectErrorStream(true)
        .redirectOutput(ProcessBuilder.Redirect.appendTo(log().toFile()));
  }

  private Path log() {
    return root.resolve("application.log");
  }

  @Override
  public abstract void close() throws IOException;

  final void kill() {
    if (process != null) {
      process.destroyForcibly().onExit().join();
    }
  }
}
