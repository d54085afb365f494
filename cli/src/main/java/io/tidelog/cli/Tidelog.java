package io.tidelog.cli;

import io.tidelog.cli.serve.ServeOptions;
import io.tidelog.cli.serve.Serving;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.StampedLog;
import io.tidelog.cli.terminal.StopRequest;
import io.tidelog.cli.terminal.StopSignal;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.cli.verify.VerifyCommand;
import io.tidelog.disk.NioDisk;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.Callable;

/** The {@code tidelog} program. */
public final class Tidelog {
  /** Set by the launcher if standard error is a terminal. */
  private static final String TERMINAL_PROPERTY = "tidelog.terminal";

  private Tidelog() {}

  /**
   * Runs the command that the arguments name, and ends the process with its exit code, even where
   * threads of a broker that did not get to its feet would keep it.
   */
  public static void main(String[] args) {
    StopSignal stop = StopSignal.install();
    int exitCode = ExitCode.FAILED;
    try {
      exitCode = runWithProcessStreams(stop, args);
    } finally {
      stop.exit(exitCode);
    }
  }

  static int runWithProcessStreams(StopRequest stop, String[] args) {
    Streams streams =
        Streams.ofProcess(
            Boolean.getBoolean(TERMINAL_PROPERTY)
                ? Streams.ErrorOutput.TERMINAL
                : Streams.ErrorOutput.REDIRECTED);
    StampedLog.install(InstantSource.system());
    try {
      Arguments.requireAsTyped(args);
      return run(streams, stop, args);
    } catch (CommandException e) {
      return new Failures(streams.err()).exitCode("tidelog", e);
    } catch (Error e) {
      e.printStackTrace(streams.err());
      return ExitCode.FAILED;
    }
  }

  /**
   * Runs a command and answers its exit code; never ends the process.
   *
   * @param args the command's name, then its options and arguments
   */
  public static int run(Streams streams, StopRequest stop, String... args) {
    Optional<Callable<Integer>> plain = plain(streams, stop, args);
    int exitCode =
        plain.isPresent()
            ? call(streams, "tidelog " + args[0], plain.get())
            : Program.execute(streams, stop, args);
    return streams.finish(exitCode);
  }

  /** A command that can do without the parser, which takes long to load. */
  private static Optional<Callable<Integer>> plain(
      Streams streams, StopRequest stop, String... args) {
    if (args.length == 1 && args[0].equals("--version")) {
      return Optional.of(() -> {
        streams.out().println(Version.text());
        return ExitCode.OK;
      });
    }
    Optional<ServeOptions> serve = ServeOptions.ofPlain(args);
    if (serve.isPresent()) {
      return Optional.of(() -> new Serving(streams, stop).run(serve.get()));
    }
    return VerifyCommand.ofPlain(new NioDisk(), streams, args).map(verify -> verify);
  }

  private static int call(Streams streams, String name, Callable<Integer> command) {
    try {
      return command.call();
    } catch (Exception e) {
      return new Failures(streams.err()).exitCode(name, e);
    }
  }
}
