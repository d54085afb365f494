package io.tidelog.cli.terminal;

import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;

/**
 * The standard streams of a command. Text is UTF-8.
 *
 * @param in standard input
 * @param out results only; buffered, so flush a line that must appear at once
 * @param err errors, warnings and progress
 * @param errors what {@code err} is connected to
 * @param isOutTerminal whether {@code out} is a terminal, which gets tables and paragraphs instead
 *     of the {@code key=value} lines that scripts parse
 */
public record Streams(
    InputStream in, PrintStream out, PrintStream err, ErrorOutput errors, boolean isOutTerminal) {
  private static final int OUT_BUFFER_BYTES = 64 * 1024;

  /** What standard error is connected to. */
  public enum ErrorOutput {
    /** A terminal, so progress may be shown. */
    TERMINAL,
    /** A file or a pipe. */
    REDIRECTED
  }

  /** Streams whose standard output is a file or a pipe. */
  public Streams(InputStream in, PrintStream out, PrintStream err, ErrorOutput errors) {
    this(in, out, err, errors, false);
  }

  /**
   * The streams of this process. The launcher detects terminals with {@code test -t}, because
   * {@link System#console} also depends on standard input and differs between Java versions.
   */
  public static Streams ofProcess(ErrorOutput errors) {
    return new Streams(
        new FileInputStream(FileDescriptor.in),
        new PrintStream(
            new BufferedOutputStream(new FileOutputStream(FileDescriptor.out), OUT_BUFFER_BYTES),
            false,
            StandardCharsets.UTF_8),
        new PrintStream(new FileOutputStream(FileDescriptor.err), true, StandardCharsets.UTF_8),
        errors,
        Boolean.getBoolean("tidelog.stdout.terminal"));
  }
}
