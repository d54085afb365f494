package io.tidelog.simulation;

import io.tidelog.backup.format.Archive;
import io.tidelog.backup.format.LogCopy;
import io.tidelog.backup.format.Point;
import io.tidelog.backup.format.Run;
import io.tidelog.feature.BackupSpec;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.OffsetRanges;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * The brokers back up to a flaky store that they share. It checks that:
 *
 * <ol>
 *   <li>a point has only committed records, and a transaction's commit in all its partitions or in
 *       none, unless the point says that one lags;
 *   <li>a point follows when the faults have stopped, and health names a backup without progress;
 *   <li>a partition's only replica loses nothing that a point has had. {@link Damage} counts such
 *       records as another copy, so the usual checks of consumers and of health cover them.
 * </ol>
 */
final class BackupWorkload implements Workload {
  private static final long INTERVAL_MS = 700;
  private static final Map<String, String> SETTINGS =
      Map.of(
          "tidelog.backup.location",
          "file://" + NodeDisks.SHARED,
          "tidelog.backup.interval.ms",
          Long.toString(INTERVAL_MS),
          "tidelog.backup.retention.ms",
          "3000");

  private final Simulation sim;
  private final Events events;
  private final SimDisk store;
  private final Archive archive;
  private final Set<Run> checked = new HashSet<>();

  /** The ends of the partitions that do not lag, by the number of their point. */
  private final Map<Long, Map<History, Long>> cuts = new LinkedHashMap<>();

  private Point newest;
  private boolean isFlaky;

  /** The store fails every request until then. */
  long downUntilMs;

  private BackupWorkload(Simulation sim) {
    this.sim = sim;
    this.events = sim.events;
    this.store = new SimDisk(sim.scenario.seed(), events.clock);
    this.archive = Archive.of(SETTINGS, store);
    sim.machines.forEach(machine -> machine.disks.mount(store));
    store.failWhen(call -> events.current != null && fails());
  }

  static Simulation simulation(Scenario seed, Flaw flaw) {
    Set<Scenario.Extra> extras = EnumSet.of(Scenario.Extra.SOLE_REPLICA);
    seed.extras().stream()
        .filter(extra -> extra != Scenario.Extra.SHARE_GROUP)
        .forEach(extras::add);
    Simulation sim = new Simulation(seed.with(seed.faults(), extras), flaw);
    sim.workload = new BackupWorkload(sim);
    return sim;
  }

  private boolean fails() {
    boolean fails =
        !events.current.isAlive()
            || events.nowMs() < downUntilMs
            || (isFlaky && events.random.nextInt(400) == 0);
    if (fails) {
      events.count("store: error");
    }
    return fails;
  }

  @Override
  public Map<String, String> settings() {
    return SETTINGS;
  }

  @Override
  public List<Scenario.TopicPlan> topics() {
    Map<String, String> compacted =
        Map.of(
            "cleanup.policy", "compact",
            "min.cleanable.dirty.ratio", "0.1",
            "delete.retention.ms", Long.toString(Scenario.DELETE_RETENTION_MS));
    return sim.scenario.hasCompaction()
        ? List.of(Scenario.topic(Scenario.SOLE + "-table", 30, 1, compacted))
        : List.of();
  }

  @Override
  public void start() {
    isFlaky = true;
    events.after(Simulation.FAULTS_MS, () -> isFlaky = false);
    if (events.percent(30)) {
      events.after(
          events.random.nextInt(6000),
          () -> downUntilMs = events.nowMs() + events.random.nextInt(4000));
    }
    look();
  }

  /** Checks each new point from now on. */
  void look() {
    try {
      Point point = archive.head().map(Archive.Head::point).orElse(null);
      if (point != null && !cuts.containsKey(point.number())) {
        newest = point;
        events.count(point.lags().isEmpty() ? "point" : "point that lags");
        cuts.put(point.number(), new HashMap<>());
        for (LogCopy log : point.logs()) {
          check(log, sim.partition(log.id().topicId(), log.id().index()));
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    events.after(INTERVAL_MS / 3, this::look);
  }

  private void check(LogCopy log, History partition) throws IOException {
    partition.unprovenGaps = newest.losses().contains(log.id()) ? gapsIn(log) : OffsetRanges.NONE;
    if (!newest.lags().containsKey(log.id())) {
      cuts.get(newest.number()).put(partition, log.end());
    }
    for (Run run : log.runs()) {
      if (checked.add(run)) {
        for (RecordBatch batch : MemoryRecords.readableRecords(archive.read(run)).batches()) {
          Entry.allOf(batch).forEach(entry -> check(entry, partition));
        }
      }
    }
  }

  private void check(Entry entry, History partition) {
    History.Place place = new History.Place(entry.offset(), entry.leaderEpoch());
    boolean isCommitted = entry.equals(partition.at(entry.offset()));
    events.check(
        isCommitted
            || partition.lostRecords.contains(entry)
            || !partition.destroyed.isEmpty()
            || partition.isGivenUp,
        "Point %d has %s of %s, but the committed record is %s",
        newest.number(),
        entry,
        partition,
        partition.at(entry.offset()));
    if (isCommitted
        && partition.isSole()
        && !partition.destroyed.contains(place)
        && !holderOf(partition).hadDiskTrouble()) {
      partition.backedUp.add(place);
    }
  }

  private OffsetRanges gapsIn(LogCopy log) throws IOException {
    List<OffsetRange> stored = new ArrayList<>();
    for (Run run : log.runs()) {
      for (RecordBatch batch : MemoryRecords.readableRecords(archive.read(run)).batches()) {
        stored.add(new OffsetRange(batch.baseOffset(), batch.nextOffset()));
      }
    }
    return OffsetRanges.of(log.start(), log.end()).minus(stored);
  }

  private Machine holderOf(History partition) {
    return sim.machine(sim.controller.state(partition).replicas[0]);
  }

  /**
   * Faults can make a full copy so slow that compaction overtakes it. The next one waits 20 times
   * as long.
   */
  @Override
  public void awaitPause() {
    long endMs = events.nowMs() + 20 * Simulation.FAULTS_MS;
    while (behind().findAny().isPresent() && events.nowMs() < endMs) {
      if (isPaused()) {
        events.runNext();
      } else {
        sim.await(this::awaited, () -> awaited() == null || isPaused());
      }
    }
  }

  /** Whether only compacted partitions are behind, and health reports each of them. */
  private boolean isPaused() {
    Health.Report report = sim.operator.report;
    return report != null
        && behind().findAny().isPresent()
        && behind()
            .allMatch(one -> one.topic.isCompacted() && report.has(BackupSpec.BACKUP_LAGGING, one));
  }

  private Stream<History> behind() {
    return sim.partitions.stream()
        .filter(
            one -> newest == null || cuts.get(newest.number()).getOrDefault(one, -1L) < one.end());
  }

  @Override
  public String awaited() {
    return behind()
        .map(one ->
            "a point with all of "
                + one
                + ", but the newest has the lags "
                + (newest == null ? null : newest.lags()))
        .findFirst()
        .orElse(null);
  }

  @Override
  public void finish() {
    sim.await(() -> "each replica to flush what the points have", this::areReplicasFlushed);
    if (sim.scenario.hasTransactions()) {
      offlinePartition();
    }
    cuts.forEach(this::checkTransactions);
    if (events.percent(20)) {
      outage();
    }
    for (History partition : sim.partitions.stream().filter(History::isSole).toList()) {
      for (int round = 0; round < 2; round++) {
        sim.writeTo(List.of(partition));
        sim.await(this::awaited, () -> awaited() == null);
        damage(partition);
      }
    }
    sim.checkHealthy(events.nowMs());
  }

  private boolean areReplicasFlushed() {
    return sim.partitions.stream()
        .allMatch(partition ->
            sim.machines.stream()
                .map(machine -> machine.log(partition))
                .allMatch(log -> log == null || log.recoveryPoint() >= partition.end()));
  }

  /** Commits get stuck in a partition without a leader. The points of the others go on. */
  private void offlinePartition() {
    History sole = sim.partitions.stream().filter(History::isSole).findFirst().orElseThrow();
    History plain =
        sim.partitions.stream()
            .filter(one -> one.topic.name().equals("plain"))
            .findFirst()
            .orElseThrow();
    Machine holder = holderOf(sole);
    long stopMs = events.nowMs() + events.random.nextInt(300, 1200);
    sim.resumeTransactions();
    sim.await(() -> "the transactions", () -> events.nowMs() >= stopMs);
    holder.downUntilMs = events.nowMs() + 20_000;
    holder.end(Machine.Ending.KILL);
    sim.writeTo(List.of(plain));
    long end = plain.end();
    sim.await(() -> "a point", () -> cuts.get(newest.number()).getOrDefault(plain, -1L) >= end);
    events.check(holder.process == null, "No point was written while %s had no leader", sole);
    events.count("point beside an offline partition");
    sim.await(() -> "broker " + holder.id + " to start", holder::isServing);
    sim.awaitClients();
  }

  private void checkTransactions(long number, Map<History, Long> ends) {
    // The restore says so if a coordinator lags.
    if (!ends.containsKey(sim.partitions.get(sim.partitions.size() - 1))
        || sim.partitions.stream()
            .anyMatch(one -> one.hasLostMarker || !one.destroyed.isEmpty() || one.lostTails > 0)) {
      return;
    }
    Map<Entry.Transaction, Boolean> isInPoint = new HashMap<>();
    for (History partition : sim.partitions) {
      Map<Long, Entry.Transaction> open = new HashMap<>();
      for (long offset = 0; ends.containsKey(partition) && offset < partition.end(); offset++) {
        Entry entry = partition.at(offset);
        if (entry == null || entry.transaction() == null) {
          continue;
        }
        if (entry.marker() == null) {
          open.put(entry.transaction().producerId(), entry.transaction());
          continue;
        }
        Entry.Transaction ended = open.remove(entry.transaction().producerId());
        if (ended != null && entry.marker() == ControlRecordType.COMMIT) {
          boolean has = offset < ends.get(partition);
          events.count("commit that a point has or lacks");
          events.check(
              isInPoint.computeIfAbsent(ended, first -> has) == has,
              "Point %d splits the transaction that %s commits in %s",
              number,
              entry,
              partition);
        }
      }
    }
  }

  /** Clients go on, and health names the store. */
  private void outage() {
    events.note("---- The backup's store is down");
    downUntilMs = Long.MAX_VALUE;
    sim.writeTo(sim.partitions.stream().filter(one -> !one.topic.isInternal()).toList());
    sim.await(
        () -> "health to name the backup, but it reports " + sim.operator.report,
        () ->
            sim.operator.report.problems().stream()
                .anyMatch(one -> one.check() == BackupSpec.CHECK));
    events.count("outage");
    downUntilMs = 0;
  }

  /** The only replica stops in any way and is damaged, while the store may be down. */
  private void damage(History partition) {
    Machine holder = holderOf(partition);
    BrokerProcess before = holder.process;
    holder.whenDown = ending -> Damage.attempt(sim, holder, partition, ending);
    Machine.Ending ending = events.oneOf(List.of(Machine.Ending.values()));
    if (ending == Machine.Ending.SHUTDOWN) {
      holder.shutDown();
    } else {
      holder.end(ending);
    }
    sim.operator.allowGivingUp(); // It is patient for longer than the store is down.
    downUntilMs = events.percent(50) ? events.nowMs() + events.random.nextInt(3000) : 0;
    sim.await(
        () -> "broker " + holder.id + " to start",
        () -> holder.process != before && holder.isServing());
    sim.checkAllReplicas();
  }
}
