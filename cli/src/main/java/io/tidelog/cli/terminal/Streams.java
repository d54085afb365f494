package io.tidelog.cli.terminal;

import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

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
        new ResultStream(new FileOutputStream(FileDescriptor.out)),
        new PrintStream(new FileOutputStream(FileDescriptor.err), true, StandardCharsets.UTF_8),
        errors,
        Boolean.getBoolean("tidelog.stdout.terminal"));
  }

  /**
   * Writes the rest of a command's output. Returns its exit code, or a failure if output is lost.
   */
  public int finish(int exitCode) {
    Optional<String> loss = ResultStream.lossOf(out);
    loss.ifPresent(reason -> err.println("tidelog: the output is incomplete: " + reason));
    return loss.isPresent() && exitCode == ExitCode.OK ? ExitCode.FAILED : exitCode;
  }
}
