package io.tidelog.bench.profile;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Counts system calls with perf. A counter counts when it is returned, and is empty without perf or
 * without the right to use its tracepoints.
 */
public final class SystemCalls {
  private static final Pattern COUNT = Pattern.compile("(?m)^(\\d+),\\w*,\\w+:");

  private final Process perf;

  private SystemCalls(Process perf) {
    this.perf = perf;
  }

  /** All calls of some processes. Each call is slower meanwhile. */
  public static Optional<SystemCalls> start(List<Long> pids) {
    String all = pids.stream().map(String::valueOf).collect(Collectors.joining(","));
    return count("-e", "raw_syscalls:sys_enter", "-p", all);
  }

  /**
   * The syncs of files and of whole file systems that any process asks of ext4. Unlike the
   * tracepoints of system calls or of single processes, these slow nothing else down.
   */
  static Optional<SystemCalls> startSyncs() {
    // One syncfs passes its tracepoint twice, and waits the second time.
    return count(
        "-a", "-e", "ext4:ext4_sync_file_enter", "-e", "ext4:ext4_sync_fs", "--filter", "wait==1");
  }

  private static Optional<SystemCalls> count(String... events) {
    List<String> command = new ArrayList<>(List.of("perf", "stat", "-x,"));
    command.addAll(List.of(events));
    command.addAll(List.of("--", "sh", "-c", "echo; read line"));
    try {
      Process perf = new ProcessBuilder(command).start();
      return perf.getInputStream().read() < 0
          ? Optional.empty()
          : Optional.of(new SystemCalls(perf));
    } catch (IOException notInstalled) {
      return Optional.empty();
    }
  }

  /** Ends the counting, and returns the count. */
  public long stop() throws IOException {
    perf.getOutputStream().close();
    String output = new String(perf.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);
    return COUNT
        .matcher(output)
        .results()
        .map(count -> Long.parseLong(count.group(1)))
        .reduce(Long::sum)
        .orElseThrow(() -> new IOException("perf counted no system calls: " + output));
  }

  /** Ends the counting, if it has not ended. */
  void cancel() throws IOException {
    perf.getOutputStream().close();
  }
}
