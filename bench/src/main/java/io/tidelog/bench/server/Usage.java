package io.tidelog.bench.server;

import static io.tidelog.bench.server.ProcessFigures.STIME;
import static io.tidelog.bench.server.ProcessFigures.UTIME;
import static io.tidelog.bench.server.ProcessFigures.statAfterName;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What Linux has counted for the threads of some JVMs, up to one moment or between two.
 *
 * @param threads by thread id
 * @param cpuSeconds of all threads, also those that have ended
 * @param kernelSeconds the part of it in the kernel, which Linux estimates from timer ticks
 */
public record Usage(Map<Long, OfThread> threads, double cpuSeconds, double kernelSeconds) {
  private static final double TICK_SECONDS = 1 / ProcessFigures.TICKS_PER_SECOND;
  private static final Pattern SWITCHES = Pattern.compile("\nvoluntary_ctxt_switches:\\s+(\\d+)");

  /**
   * One thread.
   *
   * @param name its first 15 characters
   * @param cpuSeconds precise, from the scheduler
   * @param switches how often it began to wait
   */
  public record OfThread(String name, double cpuSeconds, double kernelSeconds, long switches) {
    private static final OfThread NEW = new OfThread("", 0, 0, 0);

    public boolean isCompiler() {
      return name.contains(" CompilerThre");
    }

    private OfThread since(OfThread before) {
      return new OfThread(
          name,
          cpuSeconds - before.cpuSeconds,
          kernelSeconds - before.kernelSeconds,
          switches - before.switches);
    }
  }

  /** Reads the counts since a process started. */
  public static Usage of(long pid) throws IOException {
    Path process = Path.of("/proc", Long.toString(pid));
    String[] stat = statAfterName(Files.readString(process.resolve("stat")));
    Map<Long, OfThread> threads = new HashMap<>();
    try (DirectoryStream<Path> all = Files.newDirectoryStream(process.resolve("task"))) {
      for (Path thread : all) {
        read(thread)
            .ifPresent(read -> threads.put(Long.valueOf(thread.getFileName().toString()), read));
      }
    }
    return new Usage(threads, seconds(stat[UTIME]) + seconds(stat[STIME]), seconds(stat[STIME]));
  }

  private static Optional<OfThread> read(Path thread) {
    try {
      String stat = Files.readString(thread.resolve("stat"));
      Matcher switches = SWITCHES.matcher(Files.readString(thread.resolve("status")));
      return Optional.of(
          new OfThread(
              stat.substring(stat.indexOf('(') + 1, stat.lastIndexOf(')')),
              Long.parseLong(Files.readString(thread.resolve("schedstat")).split(" ", -1)[0]) / 1e9,
              seconds(statAfterName(stat)[STIME]),
              switches.find() ? Long.parseLong(switches.group(1)) : 0));
    } catch (IOException ended) {
      return Optional.empty();
    }
  }

  private static double seconds(String ticks) {
    return Long.parseLong(ticks) * TICK_SECONDS;
  }

  /**
   * What one process has used since an earlier reading. Its total is too coarse for an idle broker,
   * so it counts only if threads have ended, whose time would be missing otherwise.
   */
  public Usage since(Usage before) {
    Map<Long, OfThread> used = new HashMap<>();
    threads.forEach(
        (id, thread) -> used.put(id, thread.since(before.threads.getOrDefault(id, OfThread.NEW))));
    double precise = used.values().stream().mapToDouble(OfThread::cpuSeconds).sum();
    double coarse = cpuSeconds - before.cpuSeconds;
    boolean hasThreadEnded =
        !threads.keySet().containsAll(before.threads.keySet())
            || coarse > precise + 2 * TICK_SECONDS;
    return new Usage(
        used,
        hasThreadEnded ? Math.max(precise, coarse) : precise,
        kernelSeconds - before.kernelSeconds);
  }

  /** The sum with that of another process. */
  public Usage plus(Usage other) {
    Map<Long, OfThread> all = new HashMap<>(threads);
    all.putAll(other.threads);
    return new Usage(all, cpuSeconds + other.cpuSeconds, kernelSeconds + other.kernelSeconds);
  }

  /** The same without the threads of the JIT compilers. */
  public Usage withoutCompilers() {
    Map<Long, OfThread> others = new HashMap<>(threads);
    others.values().removeIf(OfThread::isCompiler);
    double inKernel = compilers().mapToDouble(OfThread::kernelSeconds).sum();
    return new Usage(others, cpuSeconds - compilerSeconds(), Math.max(0, kernelSeconds - inKernel));
  }

  public double compilerSeconds() {
    return compilers().mapToDouble(OfThread::cpuSeconds).sum();
  }

  private Stream<OfThread> compilers() {
    return threads.values().stream().filter(OfThread::isCompiler);
  }

  public double busiestSeconds() {
    return threads.values().stream().mapToDouble(OfThread::cpuSeconds).max().orElse(0);
  }

  public long switches() {
    return threads.values().stream().mapToLong(OfThread::switches).sum();
  }

  /**
   * The names of the threads that took at least 1 % of the CPU, with their shares. Numbers become
   * N.
   */
  public String largestShares() {
    Map<String, Double> byName = new TreeMap<>();
    for (OfThread thread : threads.values()) {
      byName.merge(thread.name.replaceAll("\\d+", "N"), thread.cpuSeconds, Double::sum);
    }
    return byName.entrySet().stream()
        .sorted(Map.Entry.<String, Double>comparingByValue().reversed())
        .filter(each -> each.getValue() >= cpuSeconds / 100)
        .map(each -> each.getKey() + " " + Math.round(100 * each.getValue() / cpuSeconds) + " %")
        .collect(Collectors.joining(", "));
  }
}
