package io.tidelog.cli.serve;

import io.tidelog.cli.terminal.CommandException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.LoggerFactory;

/**
 * The data directory of {@code serve --temporary}. It is always new, so closing it deletes nothing
 * that existed before.
 */
@NullMarked
record TemporaryData(Path directory) implements AutoCloseable {
  /**
   * The system closes the pipe of a parent that is killed, so the broker does not outlive it.
   *
   * @param shutDown runs when the input ends
   */
  static TemporaryData until(InputStream input, Runnable shutDown) {
    Thread reader = new Thread(() -> readToEnd(input, shutDown), "tidelog-standard-input");
    reader.setDaemon(true);
    reader.start();
    try {
      return new TemporaryData(Files.createTempDirectory("tidelog-"));
    } catch (IOException e) {
      throw CommandException.unreachable("Cannot create a temporary data directory: " + e);
    }
  }

  private static void readToEnd(InputStream input, Runnable shutDown) {
    String cause = "has ended";
    try {
      input.transferTo(OutputStream.nullOutputStream());
    } catch (IOException e) {
      cause = "cannot be read";
    }
    LoggerFactory.getLogger(Serving.class)
        .info("Standard input {}, so --temporary shuts the broker down.", cause);
    shutDown.run();
  }

  @Override
  public void close() {
    try (Stream<Path> tree = Files.walk(directory)) {
      for (Path path : tree.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    } catch (IOException | UncheckedIOException e) {
      throw CommandException.failed("Cannot delete " + directory + ": " + e);
    }
  }
}
