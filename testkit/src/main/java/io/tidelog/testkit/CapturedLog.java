package io.tidelog.testkit;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Captures log output while it is open. The tests' logger writes to standard error. */
public final class CapturedLog implements AutoCloseable {
  private final PrintStream before = System.err;
  private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

  private CapturedLog() {}

  public static CapturedLog start() {
    CapturedLog log = new CapturedLog();
    System.setErr(new PrintStream(log.bytes, true, StandardCharsets.UTF_8));
    return log;
  }

  /** The lines logged so far that hold this text. */
  public List<String> linesWith(String text) {
    return bytes
        .toString(StandardCharsets.UTF_8)
        .lines()
        .filter(line -> line.contains(text))
        .toList();
  }

  /** The lines logged so far about the client at this port of the loopback address. */
  public List<String> linesAbout(int port) {
    return linesWith("127.0.0.1:" + port);
  }

  @Override
  public void close() {
    System.setErr(before);
  }
}
