package io.tidelog.config;

import io.tidelog.disk.GuardedBy;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Divides the file descriptors of the process between event loops, segments and connections. Loops
 * that start later take theirs from the connections. Thread-safe.
 */
@NullMarked
public final class Descriptors {
  private static final String OPEN_SEGMENTS = "tidelog.max.open.segments";

  /** Connections to the controller and HTTP listeners, beside those of {@code max.connections}. */
  static final int OTHER_CONNECTIONS = 64;

  /** Checkpoints and other short-lived files, and the console. */
  private static final int RESERVED = 96;

  /** The JVM and its jars. A program that embeds the broker may have more open. */
  private static final int USUALLY_OPEN = 64;

  /** A selector, and the files that the loop opens for a moment. */
  private static final int PER_LOOP = 5;

  private static final int PER_DIRECTORY = 2;
  private static final int LEAST = 16;

  private final ServerSettings settings;
  private final long limit;

  /** What loops, segments and connections share. */
  private final long shared;

  /** What segments and connections share at startup. */
  private final long available;

  private final int openSegments;
  private final long loopsAtStartup;
  private final int connectionsAtStartup;
  private volatile int connections;

  /** By listener. No loop ends when the setting is lowered. */
  @GuardedBy("this")
  private Map<String, Integer> startedLoops;

  Descriptors(
      ServerSettings settings, SystemLimits system, long connectionsInHeap, long segmentsInHeap) {
    this.settings = settings;
    limit = Math.min(system.fileDescriptors(), Integer.MAX_VALUE);
    long directories = (long) entries("log.dirs") + entries("log.dir");
    shared =
        limit
            - Math.max(USUALLY_OPEN, system.openDescriptors())
            - RESERVED
            - PER_DIRECTORY * directories;
    startedLoops = ThreadCounts.loopsByListener(settings);
    loopsAtStartup = sum(startedLoops);
    long controllerLoops = Math.max(0, entries("listeners") - startedLoops.size());
    available = shared - PER_LOOP * (loopsAtStartup + controllerLoops);
    long given = settings.number(OPEN_SEGMENTS);
    openSegments =
        (int) (given < 0 ? defaultOpenSegments(connectionsInHeap, segmentsInHeap) : given);
    connectionsAtStartup = (int) Math.max(LEAST, available - openSegments);
    connections = connectionsAtStartup;
  }

  /** Segments get what connections cannot use: normally half, and at least a tenth. */
  private long defaultOpenSegments(long connectionsInHeap, long segmentsInHeap) {
    long wanted = settings.number("max.connections");
    long forConnections =
        wanted == ConnectionLimits.UNLIMITED
            ? Math.min(available / 2, connectionsInHeap)
            : Math.min(wanted + OTHER_CONNECTIONS, available - available / 10);
    return Math.max(LEAST, Math.min(available - forConnections, segmentsInHeap));
  }

  int openSegments() {
    return openSegments;
  }

  int connections() {
    return connections;
  }

  /** Why the node cannot start with its settings. It always can with the defaults. */
  public Optional<String> whyTooFewAtStartup() {
    long defaultLoops =
        Long.parseLong(BrokerConfigDef.defaultOf(ThreadCounts.NETWORK)) * entries("listeners");
    long maxLoops = Math.max(defaultLoops, shared / 2 / PER_LOOP);
    if (loopsAtStartup > maxLoops) {
      return Optional.of(tooManyLoops(loopsAtStartup, maxLoops) + ".");
    }
    long maxSegments = Math.max(LEAST, available - LEAST);
    if (openSegments > maxSegments) {
      return Optional.of(
          "%s is %d, but the limit of %d file descriptors (ulimit -n) allows %d. Lower the setting, or raise ulimit -n."
              .formatted(OPEN_SEGMENTS, openSegments, limit, maxSegments));
    }
    return Optional.empty();
  }

  /** Why the running node cannot have these loops. They may take half of the connections' part. */
  Optional<String> whyTooFewFor(Map<String, Integer> loops) {
    long maxLoops = loopsAtStartup + connectionsAtStartup / 2 / PER_LOOP;
    return sum(loops) <= maxLoops
        ? Optional.empty()
        : Optional.of(tooManyLoops(sum(loops), maxLoops) + " and restart.");
  }

  /**
   * Takes the descriptors for the loops that these settings add.
   *
   * @return why there are too few; nothing is taken then
   */
  public synchronized Optional<String> reserveLoops(ServerSettings wanted) {
    Map<String, Integer> loops = new HashMap<>(startedLoops);
    ThreadCounts.loopsByListener(wanted)
        .forEach((name, count) -> loops.merge(name, count, Math::max));
    Optional<String> problem = whyTooFewFor(loops);
    if (problem.isEmpty()) {
      startedLoops = loops;
      connections = (int) (connectionsAtStartup - PER_LOOP * (sum(loops) - loopsAtStartup));
    }
    return problem;
  }

  private String tooManyLoops(long loops, long maxLoops) {
    return "%s asks for %d network threads on all listeners, but the limit of %d file descriptors (ulimit -n) allows %d. Lower the setting, or raise ulimit -n"
        .formatted(ThreadCounts.NETWORK, loops, limit, maxLoops);
  }

  static long sum(Map<String, Integer> loops) {
    long sum = 0;
    for (int count : loops.values()) {
      sum += count;
    }
    return sum;
  }

  private int entries(String list) {
    String value = settings.text(list);
    return value == null ? 0 : value.split(",", -1).length;
  }
}
