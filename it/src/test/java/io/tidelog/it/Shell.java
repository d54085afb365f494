package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Runs scripts in a directory, with only the PATH and the variables that a test sets. */
final class Shell implements AutoCloseable {
  private final Path directory;
  private final Map<String, String> environment = new HashMap<>();
  private final List<Process> started = new ArrayList<>();

  /** A command, which may still run. */
  record Run(Process process, Path errorFile) {
    /** The next line of standard output. */
    String line() throws IOException {
      String line = reader().readLine();
      assertThat(line).as("output; the errors are: %s", errors()).isNotNull();
      return line;
    }

    /** The rest of standard output, of a command that must succeed. */
    List<String> output() throws IOException, InterruptedException {
      List<String> lines = reader().lines().toList();
      assertThat(process.waitFor()).as("exit code; output: %s %s", lines, errors()).isZero();
      return lines;
    }

    String errors() throws IOException {
      return new String(Files.readAllBytes(errorFile), StandardCharsets.UTF_8);
    }

    /** Sends SIGTERM and returns the exit code. */
    int stop() throws InterruptedException {
      process.toHandle().destroy();
      return process.waitFor();
    }

    private BufferedReader reader() {
      return process.inputReader(StandardCharsets.UTF_8);
    }
  }

  Shell(Path directory) {
    this.directory = directory;
    environment.put("PATH", System.getenv("PATH"));
  }

  Shell set(String name, Object value) {
    environment.put(name, value.toString());
    return this;
  }

  Run start(Object... command) throws IOException {
    Path errors = Files.createTempFile(directory, "stderr", ".log");
    ProcessBuilder builder =
        new ProcessBuilder(Stream.of(command).map(Object::toString).toList())
            .directory(directory.toFile())
            .redirectError(errors.toFile());
    builder.environment().clear();
    builder.environment().putAll(environment);
    Process process = builder.start();
    started.add(process);
    process.getOutputStream().close();
    return new Run(process, errors);
  }

  /** Kills what still runs. */
  @Override
  public void close() {
    for (Process process : started) {
      if (process.isAlive()) {
        List<ProcessHandle> descendants = process.descendants().toList();
        process.destroyForcibly().onExit().join();
        descendants.forEach(ProcessHandle::destroyForcibly);
      }
    }
  }
}
