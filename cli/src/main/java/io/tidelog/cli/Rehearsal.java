package io.tidelog.cli;

import io.tidelog.cli.serve.ServeOptions;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.StopSignal;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.disk.NioDisk;
import io.tidelog.lag.GroupProblems;
import io.tidelog.storage.checkpoint.CleanShutdownMarker;
import io.tidelog.storage.checkpoint.OffsetCheckpoint;
import io.tidelog.storage.ids.SegmentFiles;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs a broker, and uses every other command once on it and on what it leaves: so that the JVMs
 * can write down the classes that they need, for quick starts. The launcher runs it with the
 * options that make them do that.
 */
public final class Rehearsal {
  private static final String TOPIC = "rehearsal";
  private static final byte[] LINES = "one:1\ntwo:2\nthree:3\n".getBytes(StandardCharsets.UTF_8);

  private Rehearsal() {}

  /**
   * Rehearses.
   *
   * @param args those of {@code tidelog serve}; or the same with {@code cluster} for {@code serve};
   *     or {@code tools}, the broker's address and its data directory; or {@code verify} and that
   *     directory
   */
  public static void main(String[] args) {
    if (args[0].equals("serve")) {
      new LauncherWatch().start();
      serve(args);
      return;
    }
    if (args[0].equals("cluster")) {
      new LauncherWatch().start();
      Tidelog.main(RehearsalCluster.startPeer(List.of(args).subList(1, args.length)));
      return;
    }
    StopSignal stop = StopSignal.install();
    // It loads the classes that a real process has before its command.
    Tidelog.runWithProcessStreams(stop, new String[] {"--version"});
    if (args[0].equals("verify")) {
      perform("verify", args[1]);
      perform("verify", partition(args[1]));
      perform("verify", "--deep", args[1]);
    } else {
      useBroker(args[1]);
      perform("dump", partition(args[2]) + "/00000000000000000000.log");
    }
    stop.exit(ExitCode.OK);
  }

  /** Serves until the stop signal, then restarts with the data: cleanly, and as after a crash. */
  private static void serve(String[] args) {
    startAndStop(withConsole(args));
    StopSignal stop = StopSignal.install();
    int exitCode = ExitCode.FAILED;
    try {
      int served = Tidelog.runWithProcessStreams(stop, args);
      startAndStop(args);
      undoCleanShutdown(ServeOptions.ofPlain(args).orElseThrow().data());
      startAndStop(args);
      exitCode = served;
    } catch (IOException e) {
      System.err.println("Cannot simulate a crash: " + e.getMessage());
    } finally {
      stop.exit(exitCode);
    }
  }

  /** Without these files, startup recovers the logs and replays the producers' batches. */
  private static void undoCleanShutdown(String data) throws IOException {
    Files.deleteIfExists(Path.of(data, CleanShutdownMarker.FILE_NAME));
    Files.deleteIfExists(Path.of(data, OffsetCheckpoint.Kind.RECOVERY_POINT.fileName()));
    Path partition = Path.of(partition(data));
    for (String name : new NioDisk().list(partition)) {
      if (name.endsWith(SegmentFiles.SNAPSHOT)) {
        Files.delete(partition.resolve(name));
      }
    }
  }

  private static void startAndStop(String[] args) {
    Tidelog.run(silent(), Runnable::run, args);
  }

  private static String[] withConsole(String[] args) {
    List<String> more = new ArrayList<>(List.of(args));
    more.addAll(List.of("--console", "127.0.0.1:0"));
    return more.toArray(new String[0]);
  }

  /** The launcher holds standard input open. If it is killed, the broker must not stay behind. */
  private static final class LauncherWatch extends Thread {
    LauncherWatch() {
      super("launcher-watch");
      setDaemon(true);
    }

    @Override
    public void run() {
      try {
        System.in.transferTo(OutputStream.nullOutputStream());
      } catch (IOException e) {
        System.err.println("Cannot read from the launcher: " + e.getMessage());
      }
      Runtime.getRuntime().halt(ExitCode.FAILED);
    }
  }

  private static String partition(String data) {
    return data + "/" + TOPIC + "-0";
  }

  private static void useBroker(String address) {
    for (String codec : List.of("none", "gzip", "snappy", "lz4", "zstd")) {
      perform(
          "produce", TOPIC, "--key-separator=:", "--compression=" + codec, "--bootstrap", address);
    }
    perform("topics", "create", "created", "--partitions=2", "--bootstrap", address);
    perform("topics", "list", "--bootstrap", address);
    perform("topics", "describe", TOPIC, "--bootstrap", address);
    perform("consume", TOPIC, "--exit-at-end", "--format=json", "--bootstrap", address);
    for (String protocol : List.of("classic", "consumer")) {
      perform(
          "consume",
          TOPIC,
          "--exit-at-end",
          "--group=" + protocol,
          "--client=group.protocol=" + protocol,
          "--bootstrap",
          address);
    }
    perform("groups", "describe", "--help");
    perform("configs", "describe", "--topic", TOPIC, "--bootstrap", address);
    rehearseHealth(address);
  }

  /**
   * Runs the parts of {@code tidelog health} without asking the broker about its groups. The broker
   * would load Jackson for the response, and then load it from its archive at every startup.
   */
  private static void rehearseHealth(String address) {
    perform("health", "--help");
    // It has the same survey. On a busy machine, it can take the broker for silent and fail.
    Tidelog.run(silent(), action -> {}, "cluster", "describe", "--bootstrap", address);
    GroupProblems.CALL.result(GroupProblems.CALL.response(1, GroupProblems.merged(List.of())));
  }

  private static void perform(String... args) {
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    int exitCode =
        Tidelog.run(silent(new PrintStream(err, true, StandardCharsets.UTF_8)), action -> {}, args);
    if (exitCode != ExitCode.OK) {
      throw new IllegalStateException(
          "a command ended with exit code "
              + exitCode
              + ": "
              + err.toString(StandardCharsets.UTF_8));
    }
  }

  private static Streams silent() {
    return silent(System.err);
  }

  private static Streams silent(PrintStream err) {
    return new Streams(
        new ByteArrayInputStream(LINES),
        new PrintStream(new ByteArrayOutputStream(), false, StandardCharsets.UTF_8),
        err,
        Streams.ErrorOutput.REDIRECTED);
  }
}
