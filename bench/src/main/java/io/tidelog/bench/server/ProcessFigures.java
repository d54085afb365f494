package io.tidelog.bench.server;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What Linux says of a process: processor time of all its threads, in the program and in the
 * kernel, and memory.
 */
public final class ProcessFigures {
  /** The kernel counts in hundredths of a second there, whatever it measures in. */
  static final double TICKS_PER_SECOND = 100;

  static final int UTIME = 11;
  static final int STIME = 12;
  private static final int CUTIME = 13;

  private static final Pattern HEAP_TOTAL = Pattern.compile("(?m)^Total +\\d+ +(\\d+)");

  private final Path folder;

  /** A lower bound for the time of the threads that have ended. */
  private double endedSeconds;

  /** Of the process with this id. */
  public ProcessFigures(long pid) {
    this.folder = Path.of("/proc", Long.toString(pid));
  }

  /**
   * Processor time since it was started, in seconds. The total comes in ticks, which are a tenth of
   * a short sample, so it serves only for the threads that have ended.
   */
  public double cpuSeconds() throws IOException {
    double total = secondsByTicks(folder, UTIME);
    double live = 0;
    try (DirectoryStream<Path> threads = Files.newDirectoryStream(folder.resolve("task"))) {
      for (Path thread : threads) {
        live += secondsOf(thread);
      }
    }
    endedSeconds = Math.max(endedSeconds, total - live);
    return endedSeconds + live;
  }

  private static double secondsOf(Path thread) {
    try {
      return Long.parseLong(Files.readString(thread.resolve("schedstat")).split(" ", -1)[0]) / 1e9;
    } catch (IOException ended) {
      return 0;
    }
  }

  /** The processor time of the processes that this one started and that have ended. */
  public static double endedChildrenSeconds() throws IOException {
    return secondsByTicks(Path.of("/proc/self"), CUTIME);
  }

  /** The sum of a field for user time and the next one, which is for system time. */
  private static double secondsByTicks(Path process, int field) throws IOException {
    String[] stat = statAfterName(Files.readString(process.resolve("stat")));
    return (Long.parseLong(stat[field]) + Long.parseLong(stat[field + 1])) / TICKS_PER_SECOND;
  }

  static String[] statAfterName(String stat) {
    return stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
  }

  /** Memory that is resident now, in MiB. */
  public double residentMiB() throws IOException {
    return number("status", "VmRSS:") / 1024;
  }

  /** The same, with pages that others share counted by their share. */
  public double proportionalMiB() throws IOException {
    return number("smaps_rollup", "Pss:") / 1024;
  }

  /** What it has read from the disk since it started, with the kernel's read-ahead, in MiB. */
  public double diskReadMiB() throws IOException {
    return number("io", "read_bytes:") / (1 << 20);
  }

  /** What is left in a JVM's heap after a full collection, which this causes, in KiB. */
  public double liveHeapKiB() throws IOException {
    String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    Process asked =
        new ProcessBuilder(jcmd, folder.getFileName().toString(), "GC.class_histogram")
            .redirectErrorStream(true)
            .start();
    String answer = new String(asked.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    Matcher total = HEAP_TOTAL.matcher(answer);
    if (!total.find()) {
      throw new IOException(jcmd + " gave no total for " + folder + ": " + answer);
    }
    return Double.parseDouble(total.group(1)) / 1024;
  }

  private double number(String file, String name) throws IOException {
    for (String line : Files.readAllLines(folder.resolve(file))) {
      if (line.startsWith(name)) {
        return Long.parseLong(line.replaceAll("[^0-9]", ""));
      }
    }
    throw new IOException(folder.resolve(file) + " has no line " + name);
  }
}
