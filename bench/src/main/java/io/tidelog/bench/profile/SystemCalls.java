package io.tidelog.bench.profile;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Counts the system calls of some processes with perf, which slows each call down meanwhile. */
public final class SystemCalls {
  private static final String EVENT = "raw_syscalls:sys_enter";
  private static final Pattern COUNT = Pattern.compile("(?m)^(\\d+),\\w*," + EVENT);

  private final Process perf;

  private SystemCalls(Process perf) {
    this.perf = perf;
  }

  /** Returns once perf counts. Empty without perf, or without the right to use its tracepoints. */
  public static Optional<SystemCalls> start(List<Long> pids) {
    String all = pids.stream().map(String::valueOf).collect(Collectors.joining(","));
    try {
      Process perf =
          new ProcessBuilder(
                  "perf",
                  "stat",
                  "-x,",
                  "-e",
                  EVENT,
                  "-p",
                  all,
                  "--",
                  "sh",
                  "-c",
                  "echo; read line")
              .start();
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
    Matcher count = COUNT.matcher(output);
    if (!count.find()) {
      throw new IOException("perf counted no system calls: " + output);
    }
    return Long.parseLong(count.group(1));
  }
}
