package io.tidelog.simulation;

import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.testkit.DiskCall;
import io.tidelog.testkit.SimDisk;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.message.AlterPartitionRequestData.BrokerState;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;

/**
 * Injects the faults of a scenario. They overlap freely, with one limit, which is Kafka's with
 * min.insync.replicas=2: a broker may lose records <em>without a trace</em> only while every other
 * one is sound, because the controller then knows whom to elect. That is a power cut without fsync,
 * an empty disk, and damage to segments after an unclean shutdown.
 */
final class Faults {
  private final Simulation sim;
  private final Events events;
  private final List<Fault> kinds;

  /** The brokers that had an unclean shutdown, damage or disk trouble, and have not recovered. */
  private final Set<Machine> suspects = new HashSet<>();

  /** The suspects whose files were damaged. They know it, so they may be elected and heal. */
  private final Set<Machine> damaged = new HashSet<>();

  /** The only suspect, if it may have lost records without a trace; otherwise null. */
  private Machine victim;

  /** The victim, if its disk trouble outlasts the faults; otherwise null. */
  Machine broken;

  /** The follower that loses power when it is next proposed for an ISR; there is one at most. */
  private Machine ambushed;

  private boolean isAmbushOver;

  /** For a script: whether the next proposal of a new ISR member meets a {@link #flap}. */
  boolean flapsAtNextJoin;

  private final Map<Machine, Long> stalledUntilMs = new HashMap<>();

  /** By broker id: the last position that a follower has sent for each partition. */
  private final Map<Integer, Map<History, Claim>> claims = new HashMap<>();

  /** The same of the broker's previous process. A fetch with it may still be in the network. */
  private final Map<Integer, Map<History, Claim>> oldClaims = new HashMap<>();

  private record Claim(
      int leaderId, FetchRequestData.ReplicaState sender, FetchPartition position) {}

  Faults(Simulation sim) {
    this.sim = sim;
    this.events = sim.events;
    this.kinds = List.copyOf(new TreeSet<>(sim.scenario.faults()));
  }

  boolean isSuspect(Machine machine) {
    return suspects.contains(machine);
  }

  boolean isDamaged(Machine machine) {
    return damaged.contains(machine);
  }

  void run() {
    if (!events.hasFaults || kinds.isEmpty()) {
      return;
    }
    for (Machine machine : sim.machines) {
      if (isSuspect(machine) && hasRecovered(machine)) {
        machine.note("has recovered");
        suspects.remove(machine);
        damaged.remove(machine);
        victim = victim == machine ? null : victim;
      }
    }
    Fault fault = events.oneOf(kinds);
    // Repeated damage to one partition is what tests healing.
    inject(
        sim.scenario.has(Fault.DAMAGE) && events.percent(15) ? Fault.DAMAGE : fault,
        events.oneOf(sim.machines));
    events.after(events.random.nextInt(20, sim.scenario.faultGapMs()), this::run);
  }

  private boolean hasRecovered(Machine machine) {
    if (!machine.isServing() || machine.whenDown != null || machine.hasDiskTrouble()) {
      return false;
    }
    for (History partition : replicatedOn(machine)) {
      PartitionLog log = machine.log(partition);
      if (log == null
          || !LogHealing.of(log).ranges().isEmpty()
          || !Replicas.contains(sim.controller.state(partition).isr, machine.id)) {
        return false;
      }
    }
    return !isDamaged(machine)
        || replicatedOn(machine).stream().allMatch(partition -> isWhole(machine, partition));
  }

  private List<History> replicatedOn(Machine machine) {
    return sim.partitionsOf(machine).stream().filter(partition -> !partition.isSole()).toList();
  }

  /** The broker may not have found its damage yet. */
  private static boolean isWhole(Machine machine, History partition) {
    ReplicaFiles files = ReplicaFiles.of(machine.disks, partition);
    return !files.hasCorruption
        && (partition.topic.isCompacted()
            || files.isDenseFrom(machine.log(partition).view().localStart()));
  }

  private void inject(Fault fault, Machine machine) {
    long forMs = events.random.nextLong(100, events.percent(80) ? 1500 : 4000);
    long untilMs = events.nowMs() + forMs;
    History partition = events.oneOf(sim.partitions);
    switch (fault) {
      case PAUSE -> {
        if (machine.process != null) {
          machine.note("FAULT: pauses until " + untilMs);
          machine.process.pausedUntilMs = untilMs;
        }
      }
      case STALLED_FETCHES ->
          (events.percent(30) ? sim.machines : List.of(machine))
              .forEach(each -> stall(each, events.random.nextLong(forMs, 2 * forMs)));
      case LATE_METADATA -> deafen(machine, forMs);
      case ISOLATION -> {
        machine.note("FAULT: is isolated until " + untilMs);
        machine.isolatedUntilMs = untilMs;
      }
      case CONTROLLER_OUTAGE -> {
        events.note("FAULT: the controller is out of reach until " + (events.nowMs() + forMs / 2));
        sim.network.controllerDownUntilMs = events.nowMs() + forMs / 2;
      }
      case ELECTION -> sim.controller.elect(partition, machine.id);
      case SHUTDOWN -> {
        if (machine.isServing()) {
          machine.shutDown();
        }
      }
      case KILL -> {
        if (machine.process != null && suspect(machine)) {
          machine.end(Machine.Ending.KILL);
        }
      }
      case KILL_ALL -> {
        if (events.percent(70)) {
          stall(machine, 600);
        }
        events.after(events.random.nextInt(500), this::killAll);
      }
      case LOST_TAIL -> sim.partitions.stream().filter(History::isSole).forEach(this::loseTail);
      case LOST_MARKER -> loseMarker();
      case POWER_CUT ->
          (sim.scenario.isFsync() && events.percent(25) ? sim.machines : List.of(machine))
              .forEach(this::cutPower);
      case REASSIGNMENT -> reassign(partition);
      case DELETE_RECORDS -> deleteRecords(partition);
      case DAMAGE -> damageSome(machine, partition);
      case LATE_FETCH -> prepareLateFetch(partition);
      case LAST_LEADER -> stopAllWithLeaderLast(partition);
      case EMPTY_DISK -> emptyDisk(machine);
      case FAILING_DISK, FULL_DISK -> troubleDisk(machine, fault, 2 * forMs);
      case LOST_MESSAGES, LATE_MESSAGES, LATE_PROPOSAL, LAST_COPY_DAMAGE, HEADER_DAMAGE -> {}
    }
  }

  private void killAll() {
    if (events.hasFaults && victim == null) {
      events.note("FAULT: all brokers are killed");
      events.count("kill of all brokers");
      stalledUntilMs.clear();
      sim.machines.stream()
          .filter(machine -> machine.process != null)
          .forEach(machine -> machine.end(Machine.Ending.KILL));
    }
  }

  private void loseTail(History partition) {
    Machine machine = sim.machine(sim.controller.state(partition).replicas[0]);
    PartitionLog log = machine.log(partition);
    if (log != null
        && !sim.scenario.isFsync()
        && machine.whenDown == null
        && !machine.hadDiskTrouble()
        && suspect(machine)) {
      long flushedTo = log.recoveryPoint();
      machine.whenDown =
          ending -> {
            damaged.add(machine);
            Damage.loseTail(sim, machine, partition, flushedTo);
          };
      machine.end(Machine.Ending.KILL);
    }
  }

  /**
   * One of the last markers of a partition. Often the producers pause, so that it stays the last.
   */
  private void loseMarker() {
    History partition =
        events.oneOf(
            sim.partitions.stream().filter(each -> each.topic.hasClientRecords()).toList());
    List<Entry> markers =
        LongStream.range(0, partition.end())
            .mapToObj(partition::at)
            .filter(entry -> entry != null && entry.marker() != null)
            .toList();
    List<Machine> holders =
        Arrays.stream(sim.controller.state(partition).replicas).mapToObj(sim::machine).toList();
    if (markers.isEmpty()
        || victim != null
        || holders.stream()
            .anyMatch(
                each -> !each.isServing() || each.whenDown != null || each.hadDiskTrouble())) {
      return;
    }
    Entry marker = markers.get(Math.max(0, markers.size() - 1 - events.random.nextInt(3)));
    if (events.percent(50)) {
      sim.quietUntilMs = events.nowMs() + Simulation.FAULTS_MS;
    }
    boolean isWhole = events.percent(30);
    for (Machine machine : holders) {
      suspects.add(machine);
      machine.whenDown =
          ending -> {
            if (ending == Machine.Ending.SHUTDOWN && !machine.hasDiskTrouble()) {
              damaged.add(machine);
              Damage.corruptMarker(sim, machine, partition, marker, isWhole);
            }
          };
      machine.shutDown();
    }
  }

  /** Returns whether the broker may have a fault that makes the controller distrust it. */
  private boolean suspect(Machine machine) {
    if (victim != null && victim != machine) {
      return false;
    }
    suspects.add(machine);
    return true;
  }

  /** Returns whether the broker may lose records without a trace. */
  private boolean victimize(Machine machine) {
    if (suspects.stream().anyMatch(other -> other != machine)) {
      return false;
    }
    victim = machine;
    return suspect(machine);
  }

  void ended(BrokerProcess process, Machine.Ending ending) {
    Machine machine = process.machine;
    Map<History, Claim> last = claims.remove(machine.id);
    if (last != null) {
      oldClaims.put(machine.id, last);
    }
    if (ending != Machine.Ending.SHUTDOWN) {
      suspects.add(machine);
    }

    if (ending == Machine.Ending.POWER_CUT && !sim.scenario.isFsync()) {
      sim.partitionsOf(machine)
          .forEach(partition -> partition.mayHaveLostTail |= partition.isSole());
    }
    long epoch = sim.controller.image().cluster().brokerEpoch(machine.id);
    if (events.percent(60)) {
      events.after(events.random.nextInt(300), () -> sim.controller.expire(machine.id, epoch));
    }
  }

  void stall(Machine machine, long forMs) {
    machine.note("FAULT: has its fetches held until " + (events.nowMs() + forMs));
    stalledUntilMs.put(machine, events.nowMs() + forMs);
  }

  private void deafen(Machine machine, long forMs) {
    machine.note("FAULT: gets no metadata until " + (events.nowMs() + forMs));
    machine.deafUntilMs = Math.max(machine.deafUntilMs, events.nowMs() + forMs);
  }

  /** The power goes at one of the next disk calls, which may be those of a startup. */
  private void cutPower(Machine machine) {
    if (machine.whenDown != null
        || !(sim.scenario.isFsync() ? suspect(machine) : victimize(machine))) {
      return;
    }
    machine.note("FAULT: is about to lose power");
    NodeDisks disks = machine.disks;
    SimDisk disk = disks.of(events.oneOf(NodeDisks.DATA));
    disk.cutPowerAtChange(events.random.nextInt(1, 15));
    machine.whenDown = ending -> damageJournal(machine);
    cutPowerSoon(machine, disks);
  }

  /** The broker knows of that loss, but the other replicas must have the records. */
  private void damageJournal(Machine machine) {
    if (sim.scenario.has(Scenario.Extra.JOURNAL)
        && sim.scenario.has(Fault.DAMAGE)
        && events.percent(60)
        && !machine.hasDiskTrouble()
        && sim.partitionsOf(machine).stream().noneMatch(History::isSole)
        && victimize(machine)
        && machine.journaling.damage()) {
      damaged.add(machine);
      sim.partitionsOf(machine).forEach(partition -> partition.damagedOn.add(machine.id));
    }
  }

  private void cutPowerSoon(Machine machine, NodeDisks disks) {
    events.after(
        100,
        () -> {
          if (machine.disks == disks && machine.process == null) {
            cutPowerSoon(machine, disks);
          } else if (machine.disks == disks) {
            machine.end(Machine.Ending.POWER_CUT);
          }
        });
  }

  /** Often damages a partition on several brokers, or on one while the others are down. */
  private void damageSome(Machine first, History partition) {
    damage(first, partition);
    if (events.percent(50)) {
      for (Machine other : sim.machines) {
        Runnable fault =
            events.percent(60)
                ? () -> damage(other, partition)
                : () -> inject(Fault.SHUTDOWN, other);
        events.after(
            events.random.nextInt(400),
            () -> {
              if (events.hasFaults) {
                fault.run();
              }
            });
      }
    }
  }

  private void damage(Machine machine, History partition) {
    if (!machine.isServing() || machine.whenDown != null || machine.hadDiskTrouble()) {
      return;
    }
    if (events.percent(10) && machine.log(partition) != null) {
      if (suspect(machine) && Damage.loseSegmentInUse(sim, machine, partition)) {
        damaged.add(machine);
      }
      return;
    }
    // With fsync, a broker takes a damaged tail after a kill for a write that it never confirmed.
    boolean isAfterKill = !sim.scenario.isFsync() && events.percent(15) && victimize(machine);
    if (!suspect(machine)) {
      return;
    }
    machine.whenDown =
        ending -> {
          List<History> local = sim.partitionsOf(machine);
          if ((ending == Machine.Ending.SHUTDOWN || isAfterKill)
              && !local.isEmpty()
              && !machine.hasDiskTrouble()) {
            damaged.add(machine);
            for (int left = events.random.nextInt(1, 4); left > 0; left--) {
              Damage.attempt(
                  sim,
                  machine,
                  local.contains(partition) && events.percent(70) ? partition : events.oneOf(local),
                  ending);
            }

            if (partition.topic.isCompacted() && events.percent(40)) {
              // The others compact further and drop tombstones, although this replica misses no
              // record.
              machine.downUntilMs = events.nowMs() + 2 * Scenario.DELETE_RETENTION_MS;
              sim.quietUntilMs = machine.downUntilMs;
            }
          }
        };
    if (isAfterKill) {
      machine.end(Machine.Ending.KILL);
    } else {
      machine.shutDown();
    }
  }

  private void stopAllWithLeaderLast(History partition) {
    PartitionRegistration state = sim.controller.state(partition);
    if (state.leader < 0 || partition.isSole()) {
      return;
    }

    for (int id : state.replicas) {
      if (id != state.leader) {
        sim.machine(id).downUntilMs = events.nowMs() + events.random.nextLong(1000, 5000);
        events.after(events.random.nextInt(300), () -> inject(Fault.KILL, sim.machine(id)));
      }
    }
    Machine leader = sim.machine(state.leader);
    if (leader.isServing()
        && leader.whenDown == null
        && !leader.hadDiskTrouble()
        && suspect(leader)) {
      leader.whenDown =
          ending -> {
            if (!leader.hasDiskTrouble()) {
              damaged.add(leader);
              Damage.loseDirectory(sim, leader, partition, ending);
            }
          };
      events.after(
          events.random.nextInt(300, 1200),
          () -> inject(events.percent(40) ? Fault.SHUTDOWN : Fault.KILL, leader));
    }
  }

  private void emptyDisk(Machine machine) {
    if (machine.isServing()
        && machine.whenDown == null
        && !machine.hasDiskTrouble()
        && sim.partitionsOf(machine).stream().noneMatch(History::isSole)
        && victimize(machine)) {
      Path directory = events.oneOf(NodeDisks.DATA);
      machine.whenDown =
          ending -> {
            machine.note("FAULT: gets an empty disk for " + directory);
            events.count("empty disk");
            machine.disks.replace(directory, events);
          };
      machine.shutDown();
    }
  }

  private void troubleDisk(Machine machine, Fault fault, long forMs) {
    if (!machine.isServing() || machine.hasDiskTrouble() || machine.whenDown != null) {
      return;
    }
    boolean lasts = events.percent(40) && !isSuspect(machine) && victimize(machine);
    if (!suspect(machine)) {
      return;
    }
    Path directory = events.oneOf(NodeDisks.DATA);
    if (fault == Fault.FULL_DISK) {
      machine.note("FAULT: has no free space in " + directory);
      machine.fillDisk(directory, events.random.nextInt(300));
    } else if (events.percent(35)) {
      // The pages stay readable, also after a restart, but no later sync writes them.
      machine.note("FAULT: cannot sync the segments in " + directory);
      machine.failDisk(
          directory,
          call -> call.kind() == DiskCall.Kind.SYNC && call.path().toString().endsWith(".log"));
    } else if (events.percent(50)) {
      machine.note("FAULT: cannot write to " + directory);
      Set<DiskCall.Kind> writes =
          EnumSet.of(
              DiskCall.Kind.WRITE,
              DiskCall.Kind.CREATE,
              DiskCall.Kind.CREATE_DIRECTORIES,
              DiskCall.Kind.RENAME,
              DiskCall.Kind.DELETE,
              DiskCall.Kind.TRUNCATE,
              DiskCall.Kind.LOCK);
      machine.failDisk(directory, call -> writes.contains(call.kind()));
    } else {
      machine.note("FAULT: cannot read or write " + directory);
      machine.failDisk(directory, call -> true);
    }
    events.count(fault.name());
    if (lasts) {
      broken = machine;
      if (fault == Fault.FULL_DISK) {
        // There is no reserve, so a few free bytes would be too many for a full disk, and too few
        // for a roll.
        events.after(
            forMs,
            () -> {
              if (machine.hasDiskTrouble()) {
                machine.fillDisk(directory, 0);
              }
            });
      }
    } else {
      events.after(forMs, machine::repairDisks);
    }
  }

  /** Replaces one replica, or cancels the move in progress. */
  private void reassign(History partition) {
    if (partition.isSole()) {
      return;
    }
    if (sim.scenario.has(Scenario.Extra.GROWTH)) {
      shrinkAndGrow(partition);
      return;
    }
    PartitionRegistration state = sim.controller.state(partition);
    if (state.addingReplicas.length > 0) {
      if (events.percent(30)) {
        sim.controller.reassign(partition, null);
      }
      return;
    }
    List<Integer> replicas = new ArrayList<>(Replicas.toList(state.replicas));
    sim.machines.stream()
        .filter(machine -> !replicas.contains(machine.id))
        .findFirst()
        .ifPresent(spare -> {
          replicas.set(events.random.nextInt(replicas.size()), spare.id);
          events.count("reassignment");
          sim.controller.reassign(partition, replicas);
        });
  }

  private void shrinkAndGrow(History partition) {
    PartitionRegistration state = sim.controller.state(partition);
    if (state.leader >= 0 && sim.isInSync(partition)) {
      sim.controller.reassign(partition, List.of(state.leader));
      events.after(
          events.random.nextInt(100, 1000),
          () -> {
            if (sim.controller.state(partition).replicas.length == 1) {
              events.count("growth from one replica");
            }
            sim.controller.reassign(partition, Replicas.toList(state.replicas));
          });
    }
  }

  private void deleteRecords(History partition) {
    int leader = sim.controller.state(partition).leader;
    if (partition.topic.isCompacted()
        || partition.topic.isInternal()
        || leader < 0
        || partition.deletedBelow >= partition.end()) {
      return;
    }
    partition.deletedBelow = events.random.nextLong(partition.deletedBelow, partition.end()) + 1;
    events.note("DeleteRecords of " + partition + " below " + partition.deletedBelow);
    DeleteRecordsPartition below =
        new DeleteRecordsPartition()
            .setPartitionIndex(partition.index)
            .setOffset(partition.deletedBelow);
    DeleteRecordsRequestData request =
        new DeleteRecordsRequestData()
            .setTimeoutMs(500)
            .setTopics(
                List.of(
                    new DeleteRecordsTopic()
                        .setName(partition.topic.name())
                        .setPartitions(List.of(below))));
    sim.network.send(null, leader, request, (short) 2, 1000);
  }

  // ---- Faults that are aimed at a message

  /** How much longer than usual a request takes. */
  long delayOf(Network.Call call) {
    if (call.from == null || !events.hasFaults) {
      return 0;
    }
    Machine sender = call.from.machine;
    if (call.request instanceof FetchRequestData fetch) {
      remember(sender, call.to, fetch);
      return Math.max(0, stalledUntilMs.getOrDefault(sender, 0L) - events.nowMs());
    }
    if (call.request instanceof AlterPartitionRequestData proposals
        && (sim.scenario.has(Fault.LATE_PROPOSAL) || ambushed != null || flapsAtNextJoin)) {
      AlterPartitionRequestData.TopicData topic = proposals.topics().get(0);
      AlterPartitionRequestData.PartitionData proposal = topic.partitions().get(0);
      History partition = sim.partition(topic.topicId(), proposal.partitionIndex());
      for (BrokerState member : proposal.newIsrWithEpochs()) {
        if (!Replicas.contains(sim.controller.state(partition).isr, member.brokerId())) {
          return disturbJoin(call, partition, sim.machine(member.brokerId()));
        }
      }
      if (events.percent(25)) {
        deafen(sender, events.random.nextLong(1000, 3500));
      }
      return events.percent(40) ? events.random.nextLong(900) : 0;
    }
    return 0;
  }

  /**
   * The high watermark stands still without both followers, so one can rejoin with less than it
   * had.
   */
  private void prepareLateFetch(History partition) {
    PartitionRegistration state = sim.controller.state(partition);
    if (ambushed == null && !sim.scenario.isFsync() && state.isr.length == state.replicas.length) {
      for (int id : Replicas.copyWithout(state.isr, state.leader)) {
        stall(sim.machine(id), ambushed == null ? 2000 : 4500);
        ambushed = ambushed == null ? sim.machine(id) : ambushed;
      }
    }
  }

  private long disturbJoin(Network.Call proposal, History partition, Machine joining) {
    if (flapsAtNextJoin) {
      flapsAtNextJoin = false;
      return flap(proposal, joining);
    }
    if (joining == ambushed
        && !isAmbushOver
        && joining.isServing()
        && joining.whenDown == null
        && victimize(joining)) {
      isAmbushOver = true;
      joining.downUntilMs = events.nowMs() + 1000;
      events.after(
          0,
          () -> {
            if (joining.process != null) {
              joining.end(Machine.Ending.POWER_CUT);
            }
          });
      return 400;
    }
    Claim old = oldClaims.getOrDefault(joining.id, Map.of()).get(partition);
    Claim last = claims.getOrDefault(joining.id, Map.of()).get(partition);
    if (old != null && last != null && old.position.fetchOffset() > last.position.fetchOffset()) {
      joining.note("FAULT: has a fetch of its previous process arrive");
      stall(joining, 500);
      FetchTopic topic =
          new FetchTopic().setTopicId(partition.topic.id()).setPartitions(List.of(old.position));
      events.after(
          30,
          () ->
              sim.network.send(
                  null,
                  old.leaderId,
                  new FetchRequestData().setReplicaState(old.sender).setTopics(List.of(topic)),
                  (short) 15,
                  1000));
      return 100;
    }
    int choice = events.random.nextInt(8);
    if (choice < 2 && sim.scenario.has(Fault.POWER_CUT) && joining.process != null) {
      cutPower(joining);
      return events.random.nextLong(200, 1500);
    }
    if (choice == 7) {
      return flap(proposal, joining);
    }
    if (choice >= 5) {
      return 0;
    }
    stall(joining, events.random.nextLong(1000, 2500));
    if (choice % 2 == 0) {
      deafen(proposal.from.machine, events.random.nextLong(1000, 2500));
      proposal.losesResponse = events.percent(60);
      return 0;
    }
    return events.random.nextLong(1500);
  }

  /**
   * The joining broker is fenced and unfenced while the first attempt of its proposal is delayed.
   * The controller rejects the retry in between. The broker's fetches resume last.
   */
  private long flap(Network.Call proposal, Machine joining) {
    long retryMs = Scenario.SESSION_MS + 200;
    long arrivalMs = retryMs + 1500;
    joining.note("FAULT: is fenced and unfenced before its proposal arrives");
    events.count("flapping link");
    joining.isolatedUntilMs = Math.max(joining.isolatedUntilMs, events.nowMs() + retryMs + 200);
    stall(joining, arrivalMs + 300);
    events.after(proposal.from, retryMs, () -> proposal.abandon(sim.network.disconnected));
    return arrivalMs;
  }

  private void remember(Machine sender, int leaderId, FetchRequestData fetch) {
    if (fetch.replicaState().replicaId() == sender.id) {
      Map<History, Claim> own = claims.computeIfAbsent(sender.id, id -> new HashMap<>());
      for (FetchTopic topic : fetch.topics()) {
        for (FetchPartition position : topic.partitions()) {
          own.put(
              sim.partition(topic.topicId(), position.partition()),
              new Claim(leaderId, fetch.replicaState(), position));
        }
      }
    }
  }
}
