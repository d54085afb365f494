package io.tidelog.simulation;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerStartException;
import io.tidelog.broker.node.BrokerHooks;
import io.tidelog.broker.node.ClusterMember;
import io.tidelog.cluster.SimulatedMember;
import io.tidelog.healing.Healer;
import io.tidelog.protocol.Dispatcher;
import io.tidelog.quota.Quotas;
import io.tidelog.replica.Partition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.store.CleanerSettings;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.testkit.DiskCall;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.kafka.common.requests.FetchRequest;

/**
 * A broker's host. It starts the real {@link Broker}, and starts it again whenever it has ended.
 */
final class Machine {
  private static final long UNLIMITED_BYTES = 1L << 40;

  final int id;

  final Journaling journaling;

  NodeDisks disks;

  /** Null while the broker is down. */
  BrokerProcess process;

  /** Null until startup has opened the logs. */
  BrokerHooks.Components components;

  private LogStore withoutCleaner;

  /** Null unless the broker takes requests. */
  Dispatcher dispatcher;

  /** No message reaches or leaves the machine until then. */
  long isolatedUntilMs;

  /** No metadata arrives until then. */
  long deafUntilMs;

  /** How far the wall clock of its brokers is ahead of the true time. */
  long clockShiftMs;

  /** What a clock has dated back stays in the logs after it is set right. */
  boolean wasClockBehind;

  /** The last order to give up a range. */
  CompletableFuture<?> order = CompletableFuture.completedFuture(null);

  /** The next process starts no earlier. */
  long downUntilMs;

  /** No process starts while this is true. */
  boolean staysDown;

  /** Whether it was shut down during or after a power cut, and has not crashed since. */
  boolean isUnawareOfPowerCut;

  boolean hadCleanShutdown;

  /** Runs once, while the broker is down. */
  Consumer<Ending> whenDown;

  /** Whether a disk has been full or failing since the broker started. */
  private boolean hadDiskTrouble;

  private final Simulation sim;
  private final Events events;
  private Broker broker;
  private boolean isStopping;
  private Path failing;
  private Predicate<DiskCall> failingCalls;
  private Path full;

  /** How a process has ended. */
  enum Ending {
    SHUTDOWN,
    KILL,
    POWER_CUT
  }

  Machine(Simulation sim, int id) {
    this.sim = sim;
    this.events = sim.events;
    this.id = id;
    this.disks = new NodeDisks(events);
    this.journaling = new Journaling(this, events);
  }

  /** Whether startup has ended and shutdown has not begun. */
  boolean isServing() {
    return broker != null && !isStopping && process.isAlive();
  }

  /** The open log of a partition, or null. */
  PartitionLog log(History partition) {
    PartitionLog log = anyLog(partition);
    return log == null || log.isClosed() ? null : log;
  }

  /** Until the next startup. */
  void stopCleaner() {
    if (components != null && components.store() != withoutCleaner) {
      withoutCleaner = components.store();
      withoutCleaner
          .compactor()
          .goBy(
              new CleanerSettings(
                  CleanerSettings.Schedule.ON_REQUEST, 1, 16384, 0.9, 8192, 1, 60_000));
    }
  }

  /** The log of a partition even if it is closed, or null. */
  PartitionLog anyLog(History partition) {
    return components == null ? null : components.store().find(partition.name).orElse(null);
  }

  /** The partitions that this broker has a log for. */
  List<Partition> replicas() {
    return components.node().cache().all().stream()
        .flatMap(topic -> topic.localPartitions().stream())
        .toList();
  }

  Healer healer() {
    return components.node().replicas().orElseThrow().healer();
  }

  void start() {
    if (staysDown) {
      events.after(100, this::start);
      return;
    }
    note("starts");
    process = new BrokerProcess(events, this, disks);
    hadDiskTrouble = hasDiskTrouble();
    events.after(process, 0, this::runStartup);
  }

  private void runStartup() {
    BrokerProcess starting = process;
    Surroundings around =
        new Surroundings(
            disks,
            () -> Instant.ofEpochMilli(events.clock.millis() + clockShiftMs),
            events.random.split(),
            starting,
            (kind, sentence) -> {
              if (starting.isAlive()) {
                note(sentence);
                journaling.told(sentence);
              }
              events.count("store: " + kind);
            });
    Map<String, String> settings = new HashMap<>(sim.workload.settings());
    settings.putAll(sim.flaw.settings());
    try {
      broker = Broker.start(sim.scenario.settingsOf(id, settings), around, new Hooks(starting));
    } catch (BrokerStartException e) {
      exited(starting, e.getMessage());
      return;
    }
    note("serves");
    CompletableFuture<?> unused =
        broker.failure().thenAccept(sentence -> exited(starting, sentence));
  }

  /** A late heartbeat or registration of an earlier process can take the node id from this one. */
  private void exited(BrokerProcess ended, String reason) {
    if (ended.isAlive()) {
      boolean isIdTaken = reason.contains("node.id");
      events.check(hadDiskTrouble || isIdTaken, "Broker %d has exited: %s", id, reason);
      note("exits: " + reason);
      end(Ending.KILL);
    }
  }

  private final class Hooks implements BrokerHooks {
    private final BrokerProcess owner;

    Hooks(BrokerProcess owner) {
      this.owner = owner;
    }

    @Override
    public boolean opensSockets() {
      return false;
    }

    @Override
    public Optional<ClusterMember.Provider> clusterProvider() {
      Network.Adapter network = sim.network.adapterOf(owner);
      return Optional.of(host ->
          SimulatedMember.of(host, owner, network, network, sim.controller.sourceFor(owner)));
    }

    @Override
    public Dispatcher beforeListening(BrokerHooks.Components opened, Dispatcher handlers) {
      components = opened;
      disks.isReplayed = true;
      Dispatcher metered =
          Quotas.over(
              opened.node().cache(),
              events.clock,
              request ->
                  !(request.body() instanceof FetchRequest fetch)
                      || fetch.replicaId() != FetchRequest.CONSUMER_REPLICA_ID,
              handlers);
      events.after(owner, 0, () -> dispatcher = metered);
      return handlers;
    }
  }

  void afterEvent() {
    if (disks.isPowerCut()) {
      end(Ending.POWER_CUT);
    } else if (components != null) {
      journaling.afterEvent();
      sim.observe(this);
    }
  }

  /** Only while its logs are open. */
  void deleteFromDataDirectories(String name) {
    LogStore store = components.store();
    for (Path directory : store.directories()) {
      try {
        if (store.surroundings().disk().exists(directory.resolve(name))) {
          store.surroundings().disk().delete(directory.resolve(name));
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  void shiftClock(Duration ahead) {
    note("has its clock set to the true time plus " + ahead.toDays() + " days");
    clockShiftMs = ahead.toMillis();
    wasClockBehind |= clockShiftMs < 0;
  }

  /** The controlled shutdown. */
  void shutDown() {
    note("shuts down");
    isStopping = true;
    BrokerProcess stopping = process;
    events.after(
        stopping,
        0,
        () -> {
          try {
            broker.close();
          } catch (IOException e) {
            events.check(
                hadDiskTrouble || !stopping.isAlive(),
                "The shutdown of broker %d failed: %s",
                id,
                e);
          }
          if (stopping.isAlive()) {
            end(hadDiskTrouble ? Ending.KILL : Ending.SHUTDOWN);
          }
        });
  }

  /** Ends the process now, and starts the next one a little later. */
  void end(Ending ending) {
    note("is down: " + ending);
    events.count(ending.name());
    hadCleanShutdown = ending == Ending.SHUTDOWN;
    isUnawareOfPowerCut &= hadCleanShutdown;
    BrokerProcess ended = process;
    ended.end();
    journaling.countProcess();
    disks = sim.scenario.isOrdinaryDay() ? sim.day.disksAfter(this, ending) : disksAfter(ending);
    journaling.countVoidings();
    process = null;
    broker = null;
    components = null;
    dispatcher = null;
    isStopping = false;
    order = CompletableFuture.completedFuture(null);

    sim.ended(ended, ending);
    Consumer<Ending> once = whenDown;
    whenDown = null;
    if (once != null) {
      once.accept(ending);
    }
    if (failing != null) {
      disks.of(failing).failWhen(failingCalls);
    }
    long downMs =
        events.fault(20) ? events.random.nextInt(1000, 4000) : events.random.nextInt(10, 500);
    events.after(Math.max(downMs, downUntilMs - events.nowMs()), this::start);
  }

  private NodeDisks disksAfter(Ending ending) {
    return disks.next(disk ->
        ending == Ending.POWER_CUT
            ? disk.crash(events.random.nextLong())
            : disk.restart(events.random.nextLong()));
  }

  // ---- Disk trouble, which outlasts a process

  boolean hasDiskTrouble() {
    return failing != null || full != null;
  }

  boolean hadDiskTrouble() {
    return hadDiskTrouble;
  }

  void failDisk(Path directory, Predicate<DiskCall> calls) {
    hadDiskTrouble = true;
    failing = directory;
    failingCalls = calls;
    disks.of(directory).failWhen(calls);
  }

  void fillDisk(Path directory, long freeBytes) {
    hadDiskTrouble = true;
    full = directory;
    disks.of(directory).limitSpace(freeBytes);
  }

  /** A failed directory stays offline until the broker restarts, as in Kafka. */
  void repairDisks() {
    if (full != null) {
      note("has free space in " + full);
      disks.of(full).limitSpace(UNLIMITED_BYTES);
      full = null;
    }
    if (failing != null) {
      note("gets " + failing + " repaired");
      disks.of(failing).heal();
      failing = null;
      if (isServing()) {
        shutDown();
      } else if (process != null) {
        end(Ending.KILL);
      }
    }
  }

  void note(String what) {
    events.note("broker " + id + " " + what);
  }
}
