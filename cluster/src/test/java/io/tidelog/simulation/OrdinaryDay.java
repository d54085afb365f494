package io.tidelog.simulation;

import io.tidelog.health.Finding;
import io.tidelog.health.NodeReport;
import io.tidelog.testkit.SimDisk;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.apache.kafka.common.internals.Topic;

/**
 * Restarts, kills and power cuts of one broker or of all, at any time, mostly with the page cache.
 * No file is damaged, so there is no {@link Operator}, and every client must continue by itself.
 * The only commands are the forced election while a broker stays down, and the commit of a
 * transaction that {@linkplain Tail#mayHang may hang}.
 */
final class OrdinaryDay {
  /** Shorter than in other seeds, because the many startups are expensive. */
  static final long FAULTS_MS = 7000;

  private static final long WRITE_BACK_INTERVAL_MS = 200;
  private static final long SURVEY_INTERVAL_MS = 1000;

  /** How long a power cut waits for the disk call at which it is aimed. */
  private static final long AIM_MS = 100;

  private final Simulation sim;
  private final Events events;
  private final Map<History, Tail> tails = new HashMap<>();
  private long lastFaultMs;
  private boolean hadPowerCut;

  /** The last result of health; null before the first. */
  Health.Report report;

  /** Its findings, without those that a {@link Tail} explains. */
  private List<Finding> findings = List.of();

  /** When the survey with those findings began. */
  private long surveyedMs;

  OrdinaryDay(Simulation sim) {
    this.sim = sim;
    this.events = sim.events;
  }

  Tail tailOf(History partition) {
    return tails.computeIfAbsent(partition, key -> new Tail(sim, key));
  }

  // ---- The faults

  void start() {
    lastFaultMs = events.nowMs() + FAULTS_MS - 2 * AIM_MS;
    writeBack(events.random.nextLong(300, 3000));
    events.after(events.random.nextInt(500, 3000), this::inject);
    if (sim.scenario.has(Scenario.Extra.BROKER_STAYS_DOWN)) {
      events.after(
          FAULTS_MS - 1,
          () -> {
            events.note("FAULT: all brokers lose power, and one stays down");
            events.oneOf(sim.machines).staysDown = true;
            sim.machines.forEach(this::cutPower);
          });
    }
  }

  private void writeBack(long dirtyMs) {
    if (events.hasFaults) {
      sim.machines.forEach(machine -> machine.disks.writeBack(dirtyMs));
      events.after(WRITE_BACK_INTERVAL_MS, () -> writeBack(dirtyMs));
    }
  }

  private void inject() {
    if (events.nowMs() > lastFaultMs) {
      return;
    }
    List<Machine> targets = events.percent(60) ? sim.machines : List.of(events.oneOf(sim.machines));
    Fault fault =
        events.percent(30)
            ? Fault.POWER_CUT
            : events.oneOf(List.copyOf(new TreeSet<>(sim.scenario.faults())));
    events.note(
        "FAULT: " + fault + " of brokers " + targets.stream().map(machine -> machine.id).toList());
    switch (fault) {
      case SHUTDOWN -> targets.stream().filter(Machine::isServing).forEach(Machine::shutDown);
      case KILL ->
          targets.stream()
              .filter(machine -> machine.process != null)
              .forEach(machine -> machine.end(Machine.Ending.KILL));
      case POWER_CUT -> cutPowerSoon(targets);
      default -> throw new IllegalArgumentException(fault + " is no fault of an ordinary day");
    }
    events.after(events.random.nextLong(2 * AIM_MS, sim.scenario.faultGapMs()), this::inject);
  }

  /**
   * The power goes at one of the next disk calls of one broker, which may be those of a startup.
   */
  private void cutPowerSoon(List<Machine> targets) {
    if (targets.size() > 1) {
      events.count("power cut of all brokers");
    }
    Machine first = events.oneOf(targets);
    if (first.process == null) {
      targets.forEach(this::cutPower);
      return;
    }
    first.disks.of(events.oneOf(NodeDisks.DATA)).cutPowerAtChange(events.random.nextInt(1, 30));
    Events.Event latest = events.after(AIM_MS, () -> cutPower(first));
    first.whenDown =
        ending -> {
          latest.cancel();
          targets.stream().filter(machine -> machine != first).forEach(this::cutPower);
        };
  }

  private void cutPower(Machine machine) {
    if (machine.process == null) {
      machine.note("loses power while it is down");
      machine.disks = disksAfter(machine, Machine.Ending.POWER_CUT);
    } else {
      machine.end(Machine.Ending.POWER_CUT);
    }
    for (Machine other : sim.machines) {
      other.isUnawareOfPowerCut |= other.process == null && other.hadCleanShutdown;
    }
  }

  /** What a process has not flushed stays in the page cache, where a later cut can take it. */
  NodeDisks disksAfter(Machine machine, Machine.Ending ending) {
    machine.isUnawareOfPowerCut |= ending == Machine.Ending.SHUTDOWN && hadPowerCut;
    if (ending != Machine.Ending.SHUTDOWN && machine.process != null) {
      sim.partitionsOf(machine).forEach(partition -> tailOf(partition).crashed(machine));
    }
    if (ending != Machine.Ending.POWER_CUT) {
      return machine.disks.next(disk -> disk.kill(events.random.nextLong()));
    }
    hadPowerCut = true;
    NodeDisks before = machine.disks.next(SimDisk::snapshot);
    NodeDisks after =
        machine.disks.next(disk ->
            events.percent(70)
                ? disk.crashBetweenWriteBacks(events.random.nextLong())
                : disk.crash(events.random.nextLong()));
    sim.partitionsOf(machine).forEach(partition -> tailOf(partition).cut(machine, before, after));
    return after;
  }

  // ---- The checks

  void checkRecovery() {
    survey();
    awaitBrokers();
    sim.machines.stream().filter(machine -> machine.staysDown).forEach(this::forceElections);
    sim.checkClientsContinue();
    sim.machines.forEach(machine -> machine.staysDown = false);
    awaitBrokers();
    for (History partition : sim.partitions) {
      events.check(
          partition.destroyed.isEmpty(),
          "%s lacks %s before its end",
          partition,
          partition.destroyed);
      events.check(
          !sim.scenario.isFsync() || partition.lostRecords.isEmpty(),
          "%s has lost %s with the default durability",
          partition,
          partition.lostRecords);
    }
  }

  private void awaitBrokers() {
    sim.await(
        () -> "the brokers to start",
        () -> sim.machines.stream().allMatch(machine -> machine.staysDown || machine.isServing()));
  }

  /** Does what {@code tidelog cluster elect-leaders --unclean} does, once. */
  private void forceElections(Machine down) {
    sim.await(
        () -> "the controller to fence only broker " + down.id,
        () ->
            sim.machines.stream()
                .allMatch(machine ->
                    sim.controller.image().cluster().broker(machine.id).fenced()
                        == machine.staysDown));
    for (History partition : sim.partitions) {
      if (sim.controller.state(partition).leader < 0) {
        events.note("The operator forces an election for " + partition);
        events.count("forced election");
        sim.controller.electUncleanly(partition);
      }
    }
    sim.await(
        () -> "the forced election to let " + withoutLeader() + " serve",
        () -> withoutLeader().isEmpty());
  }

  private List<History> withoutLeader() {
    return sim.partitions.stream()
        .filter(partition ->
            sim.controller.state(partition).leader < 0 || tailOf(partition).isUndecided())
        .toList();
  }

  boolean mayHang(NodeReport.OpenTransaction open) {
    return tails.values().stream().anyMatch(tail -> tail.mayHang(open)) || lacksTimes(open);
  }

  /**
   * Only timestamps separate the transactions of version 1, and find a commit that compaction has
   * removed. The search never guesses.
   */
  private boolean lacksTimes(NodeReport.OpenTransaction open) {
    return sim.scenario.has(Scenario.Extra.WRONG_CLOCK)
        && sim.partitions.stream()
            .filter(each -> each.toString().equals(open.topic() + "-" + open.partition()))
            .anyMatch(each ->
                sim.outcomes.isVersion1(each.transactionAt(open.startOffset()))
                    || (tailOf(each).hasLostCommit(open.producerId(), open.startOffset())
                        && hasCompactedTransactionState()));
  }

  private boolean hasCompactedTransactionState() {
    return sim.partitions.stream()
        .filter(each -> each.topic.name().equals(Topic.TRANSACTION_STATE_TOPIC_NAME))
        .flatMap(each -> sim.machines.stream().map(one -> ReplicaFiles.of(one.disks, each)))
        .anyMatch(files -> !files.isDenseFrom(0));
  }

  private void survey() {
    long startMs = events.nowMs();
    sim.health.survey(found -> {
      if (report == null || !found.problems().equals(report.problems())) {
        events.note("health: " + found);
      }
      report = found;
      findings =
          found.problems().stream()
              .filter(finding -> tails.values().stream().noneMatch(tail -> tail.explains(finding)))
              .filter(finding -> !WrongClock.explains(sim, finding))
              .toList();
      surveyedMs = startMs;
      if (found.facts().hanging() != null) {
        for (NodeReport.OpenTransaction open : found.facts().hanging()) {
          events.check(mayHang(open), "A transaction waits for an operator: %s", report);
          sim.operator.end(open);
        }
      }
      events.after(SURVEY_INTERVAL_MS, this::survey);
    });
  }

  /** All power cuts together may leave one warning about offsets. */
  void checkHealth(long sinceMs) {
    sim.await(
        () -> "health to report at most the power cut, but it reports " + findings,
        () ->
            surveyedMs >= sinceMs
                && findings.size() <= (hadPowerCut ? 1 : 0)
                && findings.stream()
                    .allMatch(finding ->
                        finding.check() == Finding.Check.OFFSETS
                            && finding.status() == Finding.Status.WARNING
                            && finding.kind() != Finding.Kind.REPLICA_UNHEALED));
    sim.partitions.forEach(partition -> tailOf(partition).checkReported(report));
  }
}
