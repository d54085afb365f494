package io.tidelog.simulation;

import io.tidelog.health.Finding;
import io.tidelog.health.NodeReport;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.heal.LogLosses;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.ActiveProducer;
import io.tidelog.storage.replica.LogReplica;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.metadata.LeaderRecoveryState;
import org.apache.kafka.metadata.PartitionRegistration;

/**
 * Checks which committed records a partition loses on an {@link OrdinaryDay}. A power cut must have
 * taken them from a replica that had not flushed them. With several replicas, the controller must
 * also have had no eligible leader, and no running replica may have them. Health must report a
 * broker whose committed records give way to those of an earlier leader epoch.
 */
final class Tail {
  private final Simulation sim;
  private final Events events;
  private final History partition;

  /** The unflushed records that a power cut has taken from a replica, and those after them. */
  private final Set<History.Place> taken = new HashSet<>();

  /** The latest epoch in which a replica has begun to lead. */
  private int ledEpoch;

  /** The latest epoch whose leader was in neither the ISR nor the ELR. */
  private int uncleanEpoch;

  /** The brokers that were serving at that election. */
  private List<BrokerProcess> sources = List.of();

  private int checkedRecords;

  /** The brokers that were elected while they counted a lost record as committed. */
  private final Set<Integer> electedWithLostTail = new HashSet<>();

  /** The brokers that were elected while a high watermark contradicted a later leader epoch. */
  private final Set<Integer> electedInDispute = new HashSet<>();

  /** The partition's leader epoch at the last crash of each broker. */
  private final Map<Integer, Integer> crashEpochs = new HashMap<>();

  /**
   * The displaced records that a broker counted as committed after the last fault, or that a
   * running broker had at the election.
   */
  private final Set<Entry> displaced = new LinkedHashSet<>();

  /** The first offsets of the transactions for which {@link #mayHang} holds. */
  private final Set<Long> unwitnessed = new HashSet<>();

  Tail(Simulation sim, History partition) {
    this.sim = sim;
    this.events = sim.events;
    this.partition = partition;
    partition.whenTruncated.add(end -> checkLostRecords());
  }

  /** Compares a replica's files before and after a power cut. */
  void cut(Machine machine, NodeDisks before, NodeDisks after) {
    PartitionLog log = machine.anyLog(partition);
    long flushedTo = log == null ? 0 : Math.max(log.recoveryPoint(), log.syncs().syncedEnd());
    ReplicaFiles written = ReplicaFiles.from(before, partition, flushedTo);
    Set<History.Place> kept =
        ReplicaFiles.placesOf(
            ReplicaFiles.from(after, partition, flushedTo).batches.stream()
                .filter(stored -> written.batches.stream().noneMatch(stored::isTornFrom))
                .toList());
    ReplicaFiles.placesOf(written.batches).stream()
        .dropWhile(place -> place.offset() < flushedTo || kept.contains(place))
        .forEach(taken::add);
    if (partition.isSole()) {
      partition.mayHaveLostTail = true;
      ReplicaFiles.from(before, partition, partition.end()).batches.stream()
          .filter(stored -> stored.batch().baseOffset() >= partition.end())
          .forEach(stored -> partition.unseenRecords.addAll(Entry.allOf(stored.batch())));
    }
    if (partition.topic.name().equals(Topic.TRANSACTION_STATE_TOPIC_NAME)
        && !ReplicaFiles.from(before, partition, 0).isDenseFrom(0)) {
      events.count("power cut with compacted transaction state");
    }
  }

  void crashed(Machine machine) {
    crashEpochs.put(machine.id, sim.controller.state(partition).leaderEpoch);
  }

  void changed(PartitionRegistration state) {
    if (state.leaderRecoveryState == LeaderRecoveryState.RECOVERING
        && state.leaderEpoch > uncleanEpoch) {
      uncleanEpoch = state.leaderEpoch;
      sources =
          sim.machines.stream().filter(Machine::isServing).map(machine -> machine.process).toList();
    }
  }

  /** Whether the next leader decides where the partition continues. */
  boolean isUndecided() {
    return uncleanEpoch > ledEpoch;
  }

  /** Runs after each event of one of several replicas. */
  void heldBy(Machine machine, PartitionLog log) {
    if (events.hasFaults) {
      return; // No election is forced yet, and a cut may still take the record.
    }
    for (Entry lost : partition.lostRecords) {
      if (lost.offset() < log.view().highWatermark()
          && lost.leaderEpoch() == log.epochAt(lost.offset())) {
        if (isDisplaced(lost)) {
          displaced.add(lost);
        }
        if (isUndecided()
            && sim.controller.state(partition).leader == machine.id
            && electedWithLostTail.add(machine.id)) {
          events.count("election of a replica with a lost tail");
        }
      }
    }
  }

  private List<PartitionLog> runningLogs() {
    return sim.machines.stream()
        .map(machine -> machine.log(partition))
        .filter(Objects::nonNull)
        .toList();
  }

  /** Runs after each event of a replica that does not lead, on any day. */
  void watchElection(Machine machine, PartitionLog log) {
    PartitionRegistration state = sim.controller.state(partition);
    if (state.leader == machine.id
        && (state.leaderRecoveryState == LeaderRecoveryState.RECOVERING
            || LogHealing.of(log).mayLackLastRecords())) {
      List<PartitionLog> logs = runningLogs();
      if (logs.stream().anyMatch(one -> logs.stream().anyMatch(other -> overrules(one, other)))) {
        electedInDispute.add(machine.id);
      }
    }
  }

  /** Whether a dispute has left a finding. The broker cannot know if a record is lost. */
  boolean hasOpenDispute() {
    return electedInDispute.stream()
            .map(id -> sim.machine(id).log(partition))
            .anyMatch(log -> log != null && LogLosses.of(log).hasRestarted())
        || runningLogs().stream().anyMatch(this::hasRestartedAtEmptiedEpoch);
  }

  /** Its leader had copied the log when compaction had left no record of that epoch. */
  private boolean hasRestartedAtEmptiedEpoch(PartitionLog log) {
    long offset = LogLosses.of(log).restartedAt().orElse(-1);
    Entry first = partition.at(offset);
    return first != null
        && offset < log.view().end()
        && log.epochAt(offset) < first.leaderEpoch()
        && partition.mayBeCompacted(first);
  }

  /** Whether a log knows a record as committed where one that ends in a later epoch has another. */
  private static boolean overrules(PartitionLog witness, PartitionLog rival) {
    long offset = Math.min(witness.view().highWatermark(), rival.view().end()) - 1;
    return offset >= Math.max(witness.view().start(), rival.view().start())
        && witness.epochAt(offset) != rival.epochAt(offset)
        && witness.epochAt(offset) < rival.epochAt(rival.view().end() - 1);
  }

  /** Whether a record of an earlier leader epoch has taken its offset. */
  private boolean isDisplaced(Entry lost) {
    Entry now = partition.at(lost.offset());
    return now != null && now.leaderEpoch() < lost.leaderEpoch();
  }

  /** Whether a finding reports a choice between two histories of this partition. */
  boolean explains(Finding finding) {
    return finding.kind() == Finding.Kind.OFFSETS_LOST
        && finding.topics().contains(partition.topic.name())
        && (electedWithLostTail.containsAll(finding.nodes())
            || finding.nodes().stream().anyMatch(electedInDispute::contains)
            || partition.lostRecords.stream().anyMatch(this::isDisplaced));
  }

  void checkReported(Health.Report report) {
    for (Entry lost : displaced) {
      // Retention ends the finding when it passes the first lost offset.
      events.check(
          report.has(Finding.Kind.OFFSETS_LOST, partition)
              || partition.lostRecords.stream().anyMatch(partition::mayBeDeleted),
          "%s has replaced %s with an earlier record, but health reports %s",
          partition,
          lost,
          report);
    }
  }

  /** Runs after each event of a leader with several replicas. */
  void ledBy(Machine leader, PartitionLog log) {
    if (LogReplica.of(log).ledEpoch() <= ledEpoch) {
      return;
    }
    int end = partition.commonEnd(log);
    Entry first = partition.at(end);
    boolean regainsTail = first != null && yieldsToCommittedTail(first, log);
    if (first != null) {
      events.check(
          isUndecided(),
          "Broker %d was eligible to lead %s, but lacks %s",
          leader.id,
          partition,
          first);
      for (BrokerProcess source : sources) {
        if (isRunning(source)
            && ReplicaFiles.placesOf(ReplicaFiles.of(source.machine.disks, partition).batches)
                .contains(placeOf(first))) {
          events.check(
              regainsTail && crashEpochs.getOrDefault(source.machine.id, -1) >= first.leaderEpoch(),
              "Broker %d leads %s without %s, which broker %d has",
              leader.id,
              partition,
              first,
              source.machine.id);
          events.count("lost tail in the place of a running replica's records");
          displaced.add(first);
        }
      }
      events.count("lost tail of a replicated partition");
    }
    if (leader.isUnawareOfPowerCut && !isUndecided()) {
      for (ActiveProducer producer : log.transactions().activeProducers()) {
        producer.transactionStart().stream()
            .filter(start -> hasLostCommit(producer.producerId(), start))
            .filter(start -> sim.outcomes.isVersion1(partition.transactionAt(start)))
            .forEach(unwitnessed::add);
      }
    }
    ledEpoch = LogReplica.of(log).ledEpoch();
    partition.truncate(end);
    if (regainsTail || electedWithLostTail.contains(leader.id)) {
      partition.mayRegainTail(); // No running replica knows a record in its place as committed.
    }
  }

  private static boolean isRunning(BrokerProcess source) {
    return source.isAlive() && source.machine.isServing();
  }

  /**
   * Whether the leader has a lost tail in the place of a record of a later epoch, and the other
   * running replicas know only that tail as committed. If the record's holder has crashed, their
   * files are the same as if it was never committed, as {@link ForcedElectionTest} shows, and then
   * the tail must stay. The leader's own high watermark is no excuse.
   */
  private boolean yieldsToCommittedTail(Entry later, PartitionLog log) {
    long offset = later.offset();
    Set<Integer> committedEpochs =
        runningLogs().stream()
            .filter(other -> other != log && other.view().highWatermark() > offset)
            .map(other -> other.epochAt(offset))
            .collect(Collectors.toSet());
    History.Place tail = new History.Place(offset, log.epochAt(offset));
    return tail.leaderEpoch() < later.leaderEpoch()
        && committedEpochs.equals(Set.of(tail.leaderEpoch()))
        && partition.lostRecords.stream().map(Tail::placeOf).anyMatch(tail::equals);
  }

  boolean hasLostCommit(long producerId, long start) {
    return start < partition.end()
        && sim.outcomes.isCommitted(partition.transactionAt(start))
        && partition.lostRecords.stream()
            .anyMatch(lost ->
                lost.marker() == ControlRecordType.COMMIT
                    && lost.producerId() == producerId
                    && lost.offset() > start);
  }

  /**
   * Whether a transaction of version 1 has lost its COMMIT marker, and was then taken over from
   * another leader by a broker that was shut down during the cut, or after it and before the marker
   * was written again. That broker knows of no crash, so it cannot rule out a lost ABORT marker.
   */
  boolean mayHang(NodeReport.OpenTransaction open) {
    return partition.toString().equals(open.topic() + "-" + open.partition())
        && unwitnessed.contains(open.startOffset());
  }

  private void checkLostRecords() {
    for (Entry lost : partition.lostRecords.subList(checkedRecords, partition.lostRecords.size())) {
      events.check(
          taken.contains(placeOf(lost)), "%s has lost %s, which was flushed", partition, lost);
      if (lost.marker() != null) {
        events.count("lost tail with a " + lost.marker() + " marker");
      }
    }
    checkedRecords = partition.lostRecords.size();
  }

  private static History.Place placeOf(Entry entry) {
    return new History.Place(entry.offset(), entry.leaderEpoch());
  }
}
