package io.tidelog.simulation;

import io.tidelog.cluster.net.DiskTags;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.store.DirectoryHealth;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.metadata.PartitionRegistration;

/**
 * Disks that hang. Syncs wait first. Writes usually follow, and then only the heartbeats of that
 * broker go on. Beside the simulation's own checks, it checks that:
 *
 * <ol>
 *   <li>only a broker whose disk has hung for the timeout hands over, and a busy one never does;
 *   <li>min.insync.replicas members stay in the ISR, and are not known to hang;
 *   <li>a hand-over loses no acknowledged record, also with acks=1, and rejects none for the ISR;
 *   <li>a broker that hangs alone soon leaves every ISR that can spare it;
 *   <li>every broker returns by itself.
 * </ol>
 */
final class Hangs {
  static final long TIMEOUT_MS = 1000;
  static final long FAULTS_MS = 4500;

  /** For three samples and a heartbeat. */
  private static final long NOTICE_MS = 1100;

  private record Hang(Machine machine, long fromMs, long untilMs, boolean isOnlyBusy) {}

  private record Term(History partition, int leaderEpoch) {}

  private final Simulation sim;
  private final Events events;
  private final List<Hang> hangs = new ArrayList<>();
  private final Map<Term, Long> acknowledgedEnds = new HashMap<>();
  private final Map<Term, PartitionLog> successors = new HashMap<>();
  private final List<Runnable> finalChecks = new ArrayList<>();
  private final Set<History> left = new HashSet<>();

  /** The writes of these processes block, until the given time, right after their next acks=1. */
  private final Map<BrokerProcess, Long> blockAfterAck = new HashMap<>();

  Hangs(Simulation sim) {
    this.sim = sim;
    this.events = sim.events;
  }

  /** Whether nothing but a hand-over moves a leader or delays a heartbeat. */
  private boolean isOnlyFault() {
    return sim.scenario.faults().isEmpty();
  }

  private boolean watches(Machine machine) {
    return machine.id != 1 || !sim.scenario.has(Scenario.Extra.OLD_BROKER);
  }

  void start() {
    events.after(events.random.nextInt(200, 600), this::next);
  }

  private void next() {
    if (!events.hasFaults) {
      return;
    }
    long forMs = events.random.nextLong(1500, 3500);
    boolean isShared = events.percent(15);
    events.count(isShared ? "hang of all disks" : "hang of one disk");
    for (Machine machine : isShared ? sim.machines : List.of(events.oneOf(sim.machines))) {
      if (machine.isServing() && machine.process.syncsHangUntilMs < events.nowMs()) {
        hang(machine, forMs + events.random.nextInt(300), events.percent(10));
      }
    }
    events.after(events.random.nextInt(500, 6000), this::next);
  }

  void hang(Machine machine, long forMs, boolean isOnlyBusy) {
    Hang hang = new Hang(machine, events.nowMs(), events.nowMs() + forMs, isOnlyBusy);
    hangs.add(hang);
    machine.note("FAULT: has a " + (isOnlyBusy ? "busy" : "hung") + " disk until " + hang.untilMs);
    BrokerProcess process = machine.process;
    process.syncsHangUntilMs = hang.untilMs;
    // One thread cannot stay inside a call to the disk.
    DirectoryHealth health = machine.components.store().health();
    events.after(
        forMs, health.pendingWrites().in(health.directories().get(0)).begin()::decrementAndGet);
    if (isOnlyBusy) {
      events.count("busy disk");
      for (long ms = 0; ms < forMs; ms += 200) {
        events.after(ms, () -> machine.disks.completedWrites++);
      }
      return;
    }
    if (events.percent(70)) { // The metadata log is on that disk, and catches up later.
      machine.deafUntilMs =
          Math.max(machine.deafUntilMs, hang.untilMs + events.random.nextInt(1000));
    }
    if (!isOnlyFault() && events.percent(20)) { // The node was the active controller.
      sim.network.controllerDownUntilMs = events.nowMs() + events.random.nextInt(200, 600);
    }
    if (events.percent(25) && !sim.scenario.isFsync()) {
      blockAfterAck.put(process, hang.untilMs);
    } else if (events.percent(70)) {
      events.after(events.random.nextInt(1500), () -> process.writesHangUntilMs = hang.untilMs);
    }
    if (isOnlyFault() && watches(machine) && !sim.scenario.has(Scenario.Extra.OLD_CONTROLLER)) {
      events.after(TIMEOUT_MS + NOTICE_MS, () -> checkHasLeft(hang));
    }
  }

  /** Some requests to leave arrive after the broker has returned. */
  long delayMs(ApiMessage request) {
    return sim.scenario.has(Fault.LATE_MESSAGES)
            && request instanceof BrokerHeartbeatRequestData heartbeat
            && DiskTags.Report.of(heartbeat).stage() == DiskTags.Stage.LEAVING
            && events.percent(25)
        ? events.random.nextInt(2000, 4000)
        : 0;
  }

  private void checkHasLeft(Hang hang) {
    if (hang.untilMs <= events.nowMs() || hangs.size() > 1) {
      return;
    }
    events.count("timely hand-over");
    int id = hang.machine.id;
    boolean isNeeded = false;
    for (History partition : sim.partitionsOf(hang.machine)) {
      PartitionRegistration state = sim.controller.state(partition);
      // A response that waits in a blocked loop counts for the broker, but has not been seen here.
      boolean mayHaveLastCopy =
          state.leader == id
              && hang.machine.process.writesHangUntilMs > events.nowMs()
              && hang.machine.log(partition).view().end() > partition.end();
      isNeeded |= state.leader == id;
      events.check(
          state.leader != id || partition.isSole() || mayHaveLastCopy,
          "Broker %d still leads %s",
          id,
          partition);
      events.check(
          state.leader == id || left.contains(partition),
          "Broker %d has not left the ISR of %s",
          id,
          partition);
    }
    events.check(
        isNeeded != sim.controller.image().cluster().broker(id).fenced(),
        "Broker %d must be fenced exactly if it leads nothing",
        id);
  }

  /** The controller is about to write this change. */
  void handsOver(int brokerId, PartitionChangeRecord change) {
    History partition = sim.partition(change.topicId(), change.partitionId());
    PartitionRegistration state = sim.controller.state(partition);
    long nowMs = events.nowMs();
    events.note("broker " + brokerId + " hands over " + partition);
    events.count(state.leader == brokerId ? "hand-over of a leader" : "hand-over of a follower");
    left.add(partition);
    events.check(
        hangsOf(brokerId).anyMatch(hang -> nowMs - hang.fromMs >= TIMEOUT_MS),
        "Broker %d hands over %s without a hung disk",
        brokerId,
        partition);
    events.check(
        !change.isr().isEmpty(),
        "Broker %d hands over the last replica of %s",
        brokerId,
        partition);
    long healthy =
        change.isr().stream()
            .filter(id ->
                !isOnlyFault()
                    || !watches(sim.machine(id))
                    || hangsOf(id)
                        .noneMatch(hang -> hang.fromMs + NOTICE_MS < nowMs && nowMs < hang.untilMs))
            .count();
    events.check(
        healthy >= Integer.parseInt(partition.topic.configs().get("min.insync.replicas")),
        "Broker %d leaves %s too few healthy replicas",
        brokerId,
        partition);
    PartitionLog successor =
        state.leader == brokerId ? sim.machine(change.leader()).log(partition) : null;
    if (successor != null) {
      Term term = new Term(partition, state.leaderEpoch);
      successors.put(term, successor);
      checkNoLoss(term);
    }
  }

  private Stream<Hang> hangsOf(int brokerId) {
    return hangs.stream().filter(hang -> hang.machine.id == brokerId && !hang.isOnlyBusy);
  }

  void responding(Machine machine, ProduceRequestData request, ProduceResponseData response) {
    if (request.acks() != 1 || sim.scenario.isFsync()) {
      return;
    }
    var topic = request.topicData().iterator().next();
    var result = response.responses().iterator().next().partitionResponses().get(0);
    History partition = sim.partition(topic.topicId(), result.index());
    Errors error = Errors.forCode(result.errorCode());
    events.check(
        error != Errors.NOT_ENOUGH_REPLICAS && error != Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND,
        "%s rejects acks=1 with %s",
        partition,
        error);
    if (error != Errors.NONE || machine.log(partition) == null) {
      return;
    }
    Term term = new Term(partition, machine.log(partition).epochAt(result.baseOffset()));
    for (Record record : ((MemoryRecords) topic.partitionData().get(0).records()).records()) {
      long offset = result.baseOffset() + record.offset();
      acknowledgedEnds.merge(term, offset + 1, Math::max);
      finalChecks.add(() ->
          partition.acknowledged(offset, Utils.utf8(record.key()), Utils.utf8(record.value())));
    }
    checkNoLoss(term);
    Long untilMs = blockAfterAck.remove(machine.process);
    if (untilMs != null && untilMs > events.nowMs()) {
      machine.process.writesHangUntilMs = untilMs;
    }
  }

  /**
   * The successor fetches until it hears of its election, so more records may commit until then.
   */
  private void checkNoLoss(Term term) {
    PartitionLog successor = successors.get(term);
    Long end = acknowledgedEnds.get(term);
    if (successor != null && end != null) {
      events.check(
          successor.view().end() >= end && successor.epochAt(end - 1) == term.leaderEpoch,
          "The hand-over of %s has lost an acknowledged record",
          term);
    }
  }

  void checkRecovery() {
    sim.await(
        "the disks to respond",
        () -> hangs.stream().allMatch(hang -> hang.untilMs < events.nowMs()));
    sim.awaitClients();
    sim.await(
        "every broker to return",
        () ->
            sim.partitions.stream().allMatch(sim::isInSync)
                && sim.machines.stream()
                    .allMatch(machine ->
                        machine.isServing()
                            && !machine
                                .components
                                .node()
                                .cluster()
                                .orElseThrow()
                                .isMetadataStalled()));
    sim.writeTo(sim.userPartitions());
    if (isOnlyFault()) {
      finalChecks.forEach(Runnable::run);
    }
  }
}
