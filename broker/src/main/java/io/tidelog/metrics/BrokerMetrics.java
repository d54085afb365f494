package io.tidelog.metrics;

import io.tidelog.net.NetEvents;
import io.tidelog.net.RequestPhases;
import io.tidelog.net.Server;
import io.tidelog.protocol.Workers;
import io.tidelog.storage.store.Surroundings;
import java.io.Closeable;
import java.time.InstantSource;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * The counters of one broker, except those of its topics ({@link TopicTraffic}). It runs no thread.
 */
public final class BrokerMetrics implements Closeable {
  /** Where the broker is in its life. */
  public enum Phase {
    STARTING,
    RUNNING,
    SHUTTING_DOWN
  }

  private final LongSupplier nanoClock;
  private final TimedDisk disk;
  private final Surroundings surroundings;
  private final List<ListenerMetrics> listeners = new CopyOnWriteArrayList<>();
  private final Map<String, Server> servers = new ConcurrentHashMap<>();
  private volatile Workers workers;
  private volatile Phase phase = Phase.STARTING;
  private volatile boolean timesRequestPhases;

  /**
   * @param nanoClock the clock of the event loops
   */
  public BrokerMetrics(Surroundings around, LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.disk = new TimedDisk(around.disk(), nanoClock);
    this.surroundings =
        new Surroundings(
            disk, around.clock(), around.random(), around.scheduler(), around.events());
  }

  /** The given surroundings, with a disk that times its fsyncs. */
  public Surroundings surroundings() {
    return surroundings;
  }

  public InstantSource clock() {
    return surroundings.clock();
  }

  public LongSupplier nanoClock() {
    return nanoClock;
  }

  /** The events for a new listener. */
  public NetEvents newListener(String name, LoopStalls stalls, RequestObserver observer) {
    ListenerMetrics listener =
        new ListenerMetrics(name, nanoClock, stalls, observer, () -> timesRequestPhases);
    listeners.add(listener);
    return listener;
  }

  /** A listener has started. */
  public void listening(String name, Server server) {
    servers.put(name, server);
  }

  /** Sets the workers that take slow requests from the loops. Call it before any listener. */
  public void setWorkers(Workers workers) {
    this.workers = workers;
  }

  public Workers workers() {
    return workers;
  }

  /** All listeners have started. */
  public void started() {
    phase = Phase.RUNNING;
  }

  /** Shutdown has begun. The counters stay readable. */
  @Override
  public void close() {
    phase = Phase.SHUTTING_DOWN;
  }

  public Phase phase() {
    return phase;
  }

  /** The running listeners by name. */
  public Map<String, Server> servers() {
    return Map.copyOf(servers);
  }

  public List<ListenerStats> listeners() {
    return listeners.stream().map(ListenerMetrics::read).toList();
  }

  /** The APIs that clients have used, summed over all listeners. */
  public List<ApiStats> apis() {
    Map<ApiKeys, ApiStats> sums = new EnumMap<>(ApiKeys.class);
    for (ListenerMetrics listener : listeners) {
      listener.loops().forEach(loop -> loop.addApisTo(sums));
    }
    return List.copyOf(sums.values());
  }

  public ApiStats consumerFetches() {
    return fetches(loop -> loop.consumerFetches);
  }

  public ApiStats followerFetches() {
    return fetches(loop -> loop.followerFetches);
  }

  private ApiStats fetches(Function<LoopMetrics, ApiCounters> kind) {
    return listeners.stream()
        .flatMap(listener -> listener.loops().stream())
        .map(loop -> kind.apply(loop).read())
        .reduce(ApiStats.unused(ApiKeys.FETCH), ApiStats::plus);
  }

  /** Starts to measure {@link #requestPhases}, which costs each request a few clock reads. */
  public void timeRequestPhases() {
    timesRequestPhases = true;
  }

  public PhaseStats requestPhases(RequestPhases.Kind kind) {
    return listeners.stream()
        .flatMap(listener -> listener.loops().stream())
        .map(loop -> loop.phases(kind))
        .reduce(PhaseStats.EMPTY, PhaseStats::plus);
  }

  /** The fsyncs of all files and directories, including failed ones. */
  public Distribution fsyncs() {
    return disk.fsyncs();
  }
}
