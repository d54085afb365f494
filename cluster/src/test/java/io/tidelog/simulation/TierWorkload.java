package io.tidelog.simulation;

import io.tidelog.metrics.RemoteProbe;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.tiered.metadata.MetadataRecords;
import io.tidelog.tiered.metadata.RemoteSegment;
import io.tidelog.tiered.metadata.RemoteSegments;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metadata.RemoveTopicRecord;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;

/**
 * A tiered topic on a flaky store. The usual clients and checks cover its records. After the faults
 * it checks that:
 *
 * <ol>
 *   <li>everything is uploaded, and the local logs are empty;
 *   <li>replicas that lose their logs, or are elected without them, continue after the remote log;
 *   <li>the store holds only readable segments, and nothing once the topic is deleted.
 * </ol>
 */
final class TierWorkload implements Workload {
  private static final long DELETE_DELAY_MS = SimStore.MAX_LATE_MS + 500;
  private static final Uuid METADATA_ID = new Uuid(7, 21);

  final Simulation sim;
  final SimStore store;
  final Flaw flaw;

  /** How long the store is down while the clients go on, after the other faults. */
  long outageMs;

  private final Events events;
  private final Scenario.TopicPlan topic;
  private final Map<Uuid, BooleanSupplier> hasUploaderEnded = new HashMap<>();
  private final Map<Uuid, Long> deletedMs = new HashMap<>();
  private History history;

  private TierWorkload(Simulation sim) {
    this.sim = sim;
    this.events = sim.events;
    this.flaw = sim.flaw;
    this.store = new SimStore(events);
    SplittableRandom random = new SplittableRandom(sim.scenario.seed() * 31);
    long retentionMs = sim.scenario.retentionMs();
    this.topic =
        new Scenario.TopicPlan(
            "tiered",
            new Uuid(7, 20),
            1,
            Map.of(
                "remote.storage.enable",
                "true",
                "retention.ms",
                Long.toString(retentionMs < 0 || retentionMs > 6000 ? retentionMs : 6000),
                "local.retention.ms",
                Integer.toString(random.nextInt(200, 2000)),
                "local.retention.bytes",
                random.nextBoolean() ? "1" : "-2",
                "min.insync.replicas",
                "2",
                "segment.bytes",
                Integer.toString(random.nextInt(500, 2000)),
                "index.interval.bytes",
                "300",
                "file.delete.delay.ms",
                "300"));
  }

  /**
   * The simulation of a seed, with a tiered topic. Nobody could restore a last copy of its
   * metadata.
   */
  static Simulation simulation(Scenario seed, Flaw flaw) {
    Set<Fault> faults = EnumSet.noneOf(Fault.class);
    seed.faults().stream().filter(fault -> fault != Fault.LAST_COPY_DAMAGE).forEach(faults::add);
    // A marker that is dated ahead would keep the active segment on the disk.
    boolean hasWrongClock = seed.has(Scenario.Extra.WRONG_CLOCK);
    Scenario scenario =
        new Scenario(
            seed.seed(),
            seed.brokers(),
            seed.isFsync(),
            seed.fetchBytes(),
            false,
            !hasWrongClock && (seed.hasTransactions() || seed.hasCompaction()),
            seed.retentionMs(),
            seed.faultGapMs(),
            faults);
    Simulation sim = new Simulation(hasWrongClock ? scenario.withWrongClock() : scenario, flaw);
    sim.workload = new TierWorkload(sim);
    return sim;
  }

  @Override
  public Map<String, String> settings() {
    SimPlugin.WORKLOAD.set(this);
    return Map.of(
        "remote.log.storage.system.enable", "true",
        "remote.log.storage.manager.class.name", SimPlugin.class.getName(),
        "rlmm.config.remote.log.metadata.topic.num.partitions", "1",
        "remote.log.manager.task.interval.ms", "1000",
        "remote.fetch.max.wait.ms", "200",
        "follower.fetch.last.tiered.offset.enable", Boolean.toString(sim.scenario.seed() % 3 == 0),
        "tidelog.remote.cache.bytes", "0",
        "tidelog.remote.delete.delay.ms", Long.toString(DELETE_DELAY_MS));
  }

  @Override
  public List<Scenario.TopicPlan> topics() {
    Map<String, String> kept =
        Map.of(
            "retention.ms",
            "-1",
            "min.insync.replicas",
            "2",
            "flush.messages",
            "1",
            "segment.bytes",
            "5000");
    return List.of(new Scenario.TopicPlan(MetadataRecords.TOPIC, METADATA_ID, 1, kept), topic);
  }

  @Override
  public void start() {
    history = sim.partition(topic.id(), 0);
    store.isFlaky = true;
    if (events.percent(30)) {
      events.after(
          events.random.nextInt(6000),
          () -> store.downUntilMs = events.nowMs() + events.random.nextInt(4000));
    }
  }

  /** A leader that may lack records must first read the list of the remote segments. */
  @Override
  public boolean waitsForOperator(History partition) {
    return partition == history && !sim.partition(METADATA_ID, 0).destroyed.isEmpty();
  }

  void uploading(RemoteLogSegmentMetadata segment) {
    Machine uploader = sim.machine(segment.brokerId());
    BrokerProcess process = uploader.process;
    hasUploaderEnded.put(
        segment.remoteLogSegmentId().id(), () -> !Objects.equals(uploader.process, process));
  }

  /**
   * An upload that outlasts the delay of its deletion is announced again by its broker. If that
   * process ends first, the objects are orphans, which {@code verify} reports to an operator.
   */
  private void removeOrphans() {
    deletedMs.forEach((id, atMs) -> {
      if (hasUploaderEnded.getOrDefault(id, () -> false).getAsBoolean()
          && !isReadable(id)
          && store
              .objects
              .keySet()
              .removeIf(key -> key.contains(id.toString()) && store.putMs.get(key) > atMs)) {
        events.count("orphan of an ended upload");
      }
    });
  }

  /** A retried announcement can follow the deletion, and then the upload finishes as usual. */
  private boolean isReadable(Uuid id) {
    History metadata = sim.partition(METADATA_ID, 0);
    RemoteSegments segments = new RemoteSegments(new TopicIdPartition(topic.id(), 0, topic.name()));
    LongStream.range(0, metadata.end())
        .mapToObj(metadata::at)
        .filter(Objects::nonNull)
        .map(entry -> MetadataRecords.decode(StandardCharsets.ISO_8859_1.encode(entry.value())))
        .forEach(segments::apply);
    return segments.find(id).filter(RemoteSegment::isFinished).isPresent();
  }

  /** A broker deletes the objects of a segment. */
  void deleting(RemoteLogSegmentMetadata segment) {
    deletedMs.put(segment.remoteLogSegmentId().id(), events.nowMs());
    boolean isOwnUpload = segment.state() == RemoteLogSegmentState.COPY_SEGMENT_STARTED;
    events.check(
        isOwnUpload || events.clock.millis() - segment.eventTimestampMs() >= DELETE_DELAY_MS,
        "%s is deleted without a delay",
        segment);
  }

  @Override
  public void finish() {
    if (outageMs > 0) {
      outage();
    }
    awaitUploads();
    loseLogs();
    awaitUploads();
    removeOrphans();
    sim.await(
        () ->
            "the deletion of unreadable segments: " + leaderStats() + " " + store.objects.keySet(),
        () ->
            store.objects.size() == 3 * leaderStats().segments()
                && leaderStats().deleteLagSegments() == 0);
    events.note("---- The tiered topic is deleted");
    sim.partitions.remove(history);
    sim.controller.write(List.of(new RemoveTopicRecord().setTopicId(topic.id())));
    if (events.percent(50)) { // Then only its startup tells this broker of the deletion.
      Machine sweeper = sim.machine(sim.controller.state(sim.partitions.get(0)).leader);
      events.after(
          events.random.nextInt(300),
          () -> {
            if (sweeper.process != null) {
              sweeper.end(Machine.Ending.KILL);
            }
          });
    }
    sim.await(() -> "the deletion of " + store.objects.keySet(), store.objects::isEmpty);
    SimPlugin.WORKLOAD.remove();
  }

  private RemoteProbe probe() {
    int leader = sim.controller.state(history).leader;
    return leader < 0 || !sim.machine(leader).isServing()
        ? null
        : sim.machine(leader).components.node().features().find(RemoteProbe.class).orElseThrow();
  }

  private RemoteProbe.Uploads leaderStats() {
    RemoteProbe probe = probe();
    return probe == null || probe.uploads().isEmpty()
        ? new RemoteProbe.Uploads("", 0, 0, 0, 0, 0, 0, 1, 0, 0, null)
        : probe.uploads().get(0);
  }

  /** Until local retention has emptied the replicas that run. */
  private void awaitUploads() {
    sim.await(
        () -> "all of " + history + " to be in the store: " + leaderStats(),
        () ->
            sim.machines.stream()
                .filter(Machine::isServing)
                .map(machine -> machine.log(history))
                .allMatch(log -> log == null || log.view().localStart() == history.end()));
  }

  private void write(int batches) {
    for (int i = 0; i < batches; i++) {
      sim.writeTo(List.of(history));
    }
  }

  private void outage() {
    events.note("---- The store is down");
    awaitUploads();
    long uploadedTo = history.end();
    long uploadedSegments = leaderStats().segments() + 1; // The last may not be counted yet.

    store.downUntilMs = events.nowMs() + outageMs;
    Reader tail = new Reader(sim, history, IsolationLevel.READ_COMMITTED, false);
    tail.position = uploadedTo;
    tail.run();
    Reader behind = new Reader(sim, history, IsolationLevel.READ_COMMITTED, false);
    behind.run();
    while (events.nowMs() < store.downUntilMs - 10_000) {
      long beganMs = events.nowMs();
      write(1);
      sim.await(() -> "a local read", () -> tail.position == history.end());
      // The store's hangs run the other events inside them, and so hold up this loop.
      events.check(
          events.nowMs() - beganMs < 6000,
          "A write and its read took %d ms",
          events.nowMs() - beganMs);
      long nextMs = events.nowMs() + 2000;
      sim.await(() -> "the next write", () -> events.nowMs() >= nextMs);
    }
    for (Machine machine : sim.machines) {
      PartitionLog log = machine.log(history);
      events.check(
          log == null || log.view().localStart() == uploadedTo,
          "Broker %d has deleted records that are not uploaded",
          machine.id);
    }
    RemoteProbe.Uploads stuck = leaderStats();
    events.check(
        stuck.error() != null && stuck.waitingMs() > outageMs - 30_000,
        "The outage is reported as %s",
        stuck);
    events.check(
        stuck.segments() <= uploadedSegments + 1, "The retries have added segments: %s", stuck);
    events.check(
        behind.position < uploadedTo, "A consumer has read remote records during the outage");
    sim.await(() -> "the consumer of remote records", () -> behind.position == history.end());
    tail.isActive = false;
    behind.isActive = false;
    awaitUploads();
    sim.await(
        () -> "the end of the report " + leaderStats(),
        () -> leaderStats().error() == null && leaderStats().waitingMs() == 0);
    events.count("outage");
  }

  /**
   * One replica misses records. When these are uploaded, the others stop and may lose their logs.
   * The first comes back alone, with or without its log, and is elected uncleanly.
   */
  private void loseLogs() {
    PartitionRegistration state = sim.controller.state(history);
    List<Machine> others = new ArrayList<>();
    for (int id : state.replicas) {
      others.add(sim.machine(id));
    }
    Machine stale = others.remove(events.random.nextInt(others.size()));
    events.note("---- Broker " + stale.id + " misses records, and is elected uncleanly");
    sim.mayLoseLogs = true;
    store.isFlaky = false; // So that the uploads end in time.
    long backMs = events.nowMs() + 15_000;
    stop(stale, backMs, events.percent(25));
    write(8);
    awaitUploads();
    boolean losesOthers = events.percent(70);
    others.forEach(machine -> stop(machine, backMs + 2500, losesOthers));
    store.isFlaky = true;
    sim.await(() -> "broker " + stale.id + " to start", stale::isServing);
    sim.controller.electUncleanly(history);
    if (sim.controller.state(history).leader == stale.id) {
      events.count("unclean election");
    }
    sim.await(
        () -> "the brokers to start", () -> sim.machines.stream().allMatch(Machine::isServing));
    write(3);
    sim.checkAllReplicas();
  }

  private void stop(Machine machine, long untilMs, boolean losesLog) {
    machine.downUntilMs = untilMs;
    if (losesLog) {
      machine.whenDown =
          ending -> {
            events.count("lost log");
            deleteDirectory(machine, ReplicaFiles.of(machine.disks, history).directory);
          };
    }
    machine.shutDown();
    sim.await(() -> "broker " + machine.id + " to stop", () -> machine.process == null);
  }

  static void deleteDirectory(Machine machine, Path directory) {
    machine.note("FAULT: loses " + directory);
    try {
      for (String name : machine.disks.list(directory)) {
        machine.disks.delete(directory.resolve(name));
      }
      machine.disks.delete(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
