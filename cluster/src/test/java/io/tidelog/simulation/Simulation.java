package io.tidelog.simulation;

import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.replica.LogReplica;
import io.tidelog.storage.view.LogView;
import io.tidelog.testkit.PowerCut;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;

/**
 * Whole brokers and their clients on one thread, under the faults of one seed. It checks that:
 *
 * <ol>
 *   <li>no consumer is led past a committed record, none sees a record that is later truncated, and
 *       every replica that the controller may elect has all committed records;
 *   <li>when the faults stop, every partition takes writes again within {@link #RECOVERY_MS}, and
 *       serves every committed record that has a valid copy on any disk;
 *   <li>every replica, made leader, gives the same read_committed view and the same latest values.
 * </ol>
 */
final class Simulation {
  static final long FAULTS_MS = 10_000;
  private static final long RECOVERY_MS = 30_000;
  private static final int REPLICAS = 3;

  final Scenario scenario;
  final Flaw flaw;
  final Events events;
  final Network network;
  final SimController controller;
  final Faults faults;
  final OrdinaryDay day;
  final Hangs hangs;
  final Outcomes outcomes;
  final Health health;
  final HealthOracle oracle;
  final List<Machine> machines = new ArrayList<>();
  final List<History> partitions = new ArrayList<>();

  /** No producer begins a batch or a transaction until then. */
  long quietUntilMs;

  /** Whether replicas may be elected without their records, which a remote store has. */
  boolean mayLoseLogs;

  long faultsEndMs;

  /** Set it before {@link #run}. */
  Workload workload = Workload.NONE;

  private final List<PlainProducer> producers = new ArrayList<>();
  private final List<TransactionalProducer> transactional = new ArrayList<>();
  private final List<Reader> readers = new ArrayList<>();
  final Operator operator;
  private long values;

  Simulation(Scenario scenario, Flaw flaw) {
    this.scenario = scenario;
    this.flaw = flaw;
    this.events = new Events(scenario.seed());
    this.network = new Network(this);
    this.controller = new SimController(this);
    this.faults = new Faults(this);
    this.outcomes = new Outcomes(events);
    this.health = new Health(this);
    this.oracle = new HealthOracle(this);
    this.operator = new Operator(this);
    this.day = new OrdinaryDay(this);
    this.hangs = new Hangs(this);
    if (scenario.has(Scenario.Extra.SHARE_GROUP)) {
      workload = new ShareWorkload(this);
    }
    for (int id = 1; id <= scenario.brokers(); id++) {
      machines.add(new Machine(this, id));
    }
  }

  /**
   * Runs it to the end.
   *
   * @throws Violation if a check fails
   */
  void run() {
    BrokerLog.capture(events);
    try {
      startCluster();
      startClients();
      workload.start();
      oracle.start();
      runFaults();
      if (scenario.has(Scenario.Extra.HANGS)) {
        hangs.checkRecovery();
        return;
      }
      if (scenario.isOrdinaryDay()) {
        day.checkRecovery();
      } else {
        operator.run();
        checkWrites();
        checkRecovery();
      }
      workload.awaitPause();
      await(workload::awaited, () -> workload.awaited() == null);
      if (scenario.has(Scenario.Extra.WRONG_CLOCK)) {
        new WrongClock(this).requireNamedAndRepair();
      }
      long recoveredMs = events.nowMs();
      checkAllReplicas();
      if (scenario.isOrdinaryDay()) {
        day.checkHealth(recoveredMs);
      } else {
        checkHealthy(recoveredMs);
      }
      workload.finish();
      if (workload == Workload.NONE) { // Another may have replaced the cluster by now.
        oracle.awaitNoFailure();
      }
    } finally {
      machines.forEach(machine -> machine.journaling.countProcess());
      BrokerLog.release();
    }
  }

  /** Starts only the cluster. The script brings its own clients and faults. */
  void run(Runnable script) {
    BrokerLog.capture(events);
    try {
      startCluster();
      script.run();
    } catch (AssertionError failure) {
      throw new AssertionError(String.join("\n", events.trace()) + "\n" + failure, failure);
    } finally {
      BrokerLog.release();
    }
  }

  private void startCluster() {
    controller.start();
    machines.forEach(Machine::start);
    await("the brokers to start", () -> machines.stream().allMatch(Machine::isServing));
    List<Scenario.TopicPlan> topics = new ArrayList<>(workload.topics());
    topics.addAll(scenario.topics());
    if (scenario.has(Scenario.Extra.UNREPLICATED)) {
      topics.replaceAll(Scenario.TopicPlan::withOneReplica);
    }
    for (Scenario.TopicPlan topic : topics) {
      List<List<Integer>> assignments = new ArrayList<>();
      for (int index = 0; index < topic.partitions(); index++) {
        int first = events.random.nextInt(machines.size());
        assignments.add(
            IntStream.range(first, first + topic.replicas())
                .mapToObj(i -> i % machines.size() + 1)
                .toList());
      }
      controller.create(topic, assignments);
      IntStream.range(0, topic.partitions())
          .forEach(index -> partitions.add(new History(this, topic, index)));
    }
  }

  private void startClients() {
    for (History partition : userPartitions()) {
      producers.add(new PlainProducer(this, partition, -1));
      producers.add(new PlainProducer(this, partition, 1));
      readers.add(
          new Reader(
              this,
              partition,
              events.percent(60) ? IsolationLevel.READ_COMMITTED : IsolationLevel.READ_UNCOMMITTED,
              false));
    }
    if (scenario.hasTransactions()) {
      History offsets =
          scenario.has(Scenario.Extra.GROUP_OFFSETS) ? partitions.get(partitions.size() - 2) : null;
      for (String id : List.of("first", "second")) {
        transactional.add(
            new TransactionalProducer(
                this, id, partitions.get(partitions.size() - 1), offsets, userPartitions()));
      }
    }
    producers.forEach(PlainProducer::run);
    transactional.forEach(TransactionalProducer::run);
    readers.forEach(Reader::run);
  }

  private void runFaults() {
    events.hasFaults = true;
    long faultsMs = scenario.isOrdinaryDay() ? OrdinaryDay.FAULTS_MS : FAULTS_MS;
    if (scenario.has(Scenario.Extra.HANGS)) {
      faultsMs = Hangs.FAULTS_MS;
      hangs.start();
    }
    if (scenario.has(Scenario.Extra.WRONG_CLOCK)) {
      new WrongClock(this).start();
    }
    if (scenario.has(Scenario.Extra.TUNED)) {
      new Tuning(this).run();
    }
    if (scenario.isOrdinaryDay()) {
      day.start();
    } else {
      events.after(events.random.nextInt(500, 2500), faults::run);
    }
    events.after(
        faultsMs,
        () -> {
          events.note("---- The faults stop");
          events.hasFaults = false;
          faultsEndMs = events.nowMs();
          producers.forEach(producer -> producer.isActive = false);
          transactional.forEach(producer -> producer.isActive = false);
          readers.forEach(reader -> reader.stopsAtEnd = true);
        });
    while (events.hasFaults) {
      events.runNext();
    }
  }

  /** One broker may still have a failed or full disk, and nothing has been given up. */
  private void checkWrites() {
    await(
        "the brokers to start",
        () ->
            machines.stream()
                .allMatch(machine ->
                    machine == faults.broken
                        || (machine.isServing()
                            && machine.whenDown == null
                            && !machine.hasDiskTrouble())));
    // A follower cannot copy a range that nobody has.
    writeTo(
        userPartitions().stream()
            .filter(partition -> partition.destroyed.isEmpty())
            .filter(partition ->
                !partition.isSole()
                    || faults.broken == null
                    || !partitionsOf(faults.broken).contains(partition))
            .toList(),
        partition -> workload.waitsForOperator(partition) || awaitsBrokenReplica(partition));
    if (events.percent(25)) {
      // Nobody acts for a while. Whoever is stuck then needs a finding.
      long untilMs = events.nowMs() + Health.STALL_MS + 1000;
      while (health.isAnyoneWaiting() && operator.surveyedMs < untilMs) {
        events.runNext();
      }
    }
    if (faults.broken != null) {
      faults.broken.repairDisks();
    }
  }

  /**
   * Kafka's controller has elected a replica that was removed and added again, and so is empty. It
   * must wait for the replica on the broken disk, which may have the last records.
   */
  private boolean awaitsBrokenReplica(History partition) {
    PartitionRegistration state = controller.state(partition);
    return faults.broken != null
        && partition.staleInElr.contains(state.leader)
        && Replicas.contains(state.replicas, faults.broken.id);
  }

  void writeTo(List<History> targets) {
    writeTo(targets, partition -> false);
  }

  private void writeTo(List<History> targets, Predicate<History> mayWait) {
    Set<History> waiting = new LinkedHashSet<>(targets);
    targets.forEach(partition ->
        new PlainProducer(this, partition, -1).writeOne(() -> waiting.remove(partition)));
    await(() -> "a write to " + waiting, () -> waiting.stream().allMatch(mayWait));
  }

  private void checkRecovery() {
    events.note("---- All disks are repaired");
    await("the brokers to start", () -> machines.stream().allMatch(Machine::isServing));
    List<History> incomplete =
        userPartitions().stream()
            .filter(each -> !each.destroyed.isEmpty() || workload.waitsForOperator(each))
            .toList();
    operator.allowGivingUp();
    writeTo(incomplete);
    awaitClients();
    if (partitions.stream().anyMatch(partition -> partition.hasLostMarker)) {
      continueTransactions();
    }
  }

  void awaitClients() {
    await(
        "the producers to get their responses",
        () ->
            producers.stream().allMatch(producer -> producer.pending() == 0)
                && transactional.stream().allMatch(producer -> producer.isDone));
    await(
        "the transactions to end",
        () -> partitions.stream().noneMatch(History::hasOpenTransaction));
    await(
        "the consumers to reach the end",
        () -> readers.stream().noneMatch(reader -> reader.isActive));
  }

  /** The clients that went through the faults write, commit and read once more. */
  void checkClientsContinue() {
    awaitClients();
    events.note("---- Every client continues");
    producers.forEach(producer -> producer.writeOne(() -> {}));
    transactional.forEach(TransactionalProducer::commitOneMore);
    awaitClients();
    readers.forEach(Reader::resume);
    awaitClients();
  }

  /** A later transaction must not change the outcome of one whose marker was lost. */
  private void continueTransactions() {
    if (events.percent(50)) {
      machines.stream().filter(Machine::isServing).forEach(Machine::shutDown);
      await("the brokers to start", () -> machines.stream().allMatch(Machine::isServing));
    }
    resumeTransactions();
    awaitClients();
  }

  void resumeTransactions() {
    events.note("---- The transactions continue");
    quietUntilMs = 0;
    transactional.forEach(TransactionalProducer::resume);
    events.after(1500, () -> transactional.forEach(producer -> producer.isActive = false));
  }

  /** When all is well again, health says so. */
  void checkHealthy(long sinceMs) {
    await(
        () -> "health to find nothing, but it reports " + operator.report,
        () ->
            operator.surveyedMs >= sinceMs
                && operator.report.problems().stream()
                    .allMatch(one -> WrongClock.explains(this, one))
                && !health.hasUnnamedSkip());
  }

  boolean isInSync(History partition) {
    PartitionRegistration state = controller.state(partition);
    return state.replicas.length == partition.topic.replicas()
        && state.isr.length == state.replicas.length;
  }

  void checkAllReplicas() {
    for (int turn = 0; turn < REPLICAS; turn++) {
      checkReplicas(turn);
      for (TransactionalProducer producer : transactional) {
        if (producer.group != null) {
          boolean[] isFetched = {false};
          producer.group.fetch(() -> isFetched[0] = true);
          await("the offset of a group", () -> isFetched[0]);
        }
      }
    }
  }

  /** Makes one replica of each partition its leader, and reads all from it. */
  private void checkReplicas(int turn) {
    await("all replicas to be in sync", () -> partitions.stream().allMatch(this::isInSync));
    events.note("---- Each partition is read from its replica number " + turn);
    Map<History, Reader> passes = new LinkedHashMap<>();
    partitions.stream()
        .filter(partition -> turn < partition.topic.replicas())
        .forEach(partition -> passes.put(partition, null));
    await(
        () ->
            "a complete read of "
                + passes.entrySet().stream()
                    .map(pass ->
                        pass.getKey()
                            + " from broker "
                            + controller.state(pass.getKey()).replicas[turn]
                            + (pass.getValue() == null
                                ? ""
                                : ", which is at offset " + pass.getValue().position))
                    .toList(),
        () -> {
          passes
              .entrySet()
              .removeIf(pass -> isRead(pass, controller.state(pass.getKey()).replicas[turn]));
          return passes.isEmpty();
        });
  }

  private boolean isRead(Map.Entry<History, Reader> pass, int brokerId) {
    History partition = pass.getKey();
    Reader reader = pass.getValue();
    controller.elect(partition, brokerId);
    if (reader != null && !reader.isActive && reader.servedBy == brokerId && reader.hasOneView()) {
      events.check(
          !partition.topic.isCompacted() || partition.mayHaveValues(reader.values),
          "Broker %d gives %s the values %s instead of %s",
          brokerId,
          partition,
          reader.values,
          partition.values());
      return true;
    }
    if ((reader == null || !reader.isActive) && controller.state(partition).leader == brokerId) {
      pass.setValue(new Reader(this, partition, IsolationLevel.READ_COMMITTED, true));
      pass.getValue().run();
    }
    return false;
  }

  void await(String subject, BooleanSupplier isDone) {
    await(() -> subject, isDone);
  }

  /** The deadline is an event, because a broker that waits in its startup runs the events too. */
  void await(Supplier<String> subject, BooleanSupplier isDone) {
    Events.Event deadline =
        events.after(
            RECOVERY_MS,
            () ->
                events.check(
                    isDone.getAsBoolean(), "Waited %d ms for %s", RECOVERY_MS, subject.get()));
    while (!isDone.getAsBoolean()) {
      events.runNext();
    }
    deadline.cancel();
  }

  // ---- What the parts report

  /** Runs after each event of a broker whose logs are open. */
  void observe(Machine machine) {
    try {
      flaw.afterEvent(this, machine);
    } catch (PowerCut duringItsWrite) {
      machine.end(Machine.Ending.POWER_CUT);
      return;
    }
    boolean hasCommitted = false;
    for (History partition : partitions) {
      PartitionLog log = machine.anyLog(partition);
      if (log != null && partition.mayHaveLostTail) {
        partition.reopened(machine, log);
      }
      if (log != null && !partition.isSole() && LogReplica.of(log).ledEpoch() < 0) {
        day.tailOf(partition).watchElection(machine, log);
      }
      if (log != null && scenario.isOrdinaryDay() && !partition.isSole()) {
        day.tailOf(partition).heldBy(machine, log);
        if (LogReplica.of(log).ledEpoch() < 0) {
          continue; // Its high watermark may be that of a lost tail.
        }
        day.tailOf(partition).ledBy(machine, log);
      }
      if (log != null && partition.isReplaced(log, controller.state(partition).leaderEpoch)) {
        partition.staleLeaderMs = events.nowMs();
      }
      List<OffsetRange> unavailable = log == null ? List.of() : unavailableIn(machine, log);
      if (!unavailable.isEmpty() && controller.state(partition).leader == machine.id) {
        partition.observeUnavailable(log, unavailable);
      }
      if (log != null && log.view().highWatermark() > partition.end()) {
        partition.observe(machine.id, log, controller.state(partition));
        hasCommitted = true;
      }
    }
    if (hasCommitted) {
      machines.forEach(this::checkElectable);
    }
  }

  /** A broker whose disk is full cannot restore what the others have. */
  private static List<OffsetRange> unavailableIn(Machine machine, PartitionLog log) {
    if (log.isClosed()) {
      return List.of();
    }
    return machine.hasDiskTrouble()
        ? LogHealing.of(log).ranges()
        : LogHealing.of(log).search().ranges();
  }

  void metadataChanged() {
    for (History partition : partitions) {
      PartitionRegistration state = controller.state(partition);
      partition.staleInElr.removeIf(id -> id != state.leader && !Replicas.contains(state.elr, id));
      Arrays.stream(state.elr)
          .filter(id -> !Replicas.contains(state.replicas, id))
          .forEach(partition.staleInElr::add);
      if (scenario.isOrdinaryDay()) {
        day.tailOf(partition).changed(state);
      }
    }
    machines.forEach(this::checkElectable);
  }

  /** The controller knows of a loss once the broker has registered, which is before it serves. */
  private void checkElectable(Machine machine) {
    if (machine.components == null || mayLoseLogs || faults.isDamaged(machine)) {
      return;
    }
    for (History partition : partitions) {
      PartitionRegistration state = controller.state(partition);
      PartitionLog log = machine.log(partition);
      Entry last = partition.at(partition.end() - 1);
      // One that may lack records must ask the others before it leads. The other checks cover that.
      if (log != null
          && !partition.isSole()
          && last != null
          && !partition.mayBeDeleted(last)
          && !LogHealing.of(log).isEndUnknown()
          && !partition.staleInElr.contains(machine.id)
          && !(scenario.isOrdinaryDay() && day.tailOf(partition).isUndecided())
          && (Replicas.contains(state.isr, machine.id)
              || Replicas.contains(state.elr, machine.id))) {
        LogView view = log.view();
        boolean hasAll =
            view.end() > last.offset()
                && (view.start() > last.offset()
                    || log.epochAt(last.offset()) == last.leaderEpoch());
        events.check(
            hasAll || !partition.destroyed.isEmpty(),
            "Broker %d may be elected for %s, but lacks %s",
            machine.id,
            partition,
            last);
      }
    }
  }

  void responding(Network.Call call, ApiMessage body) {
    if (scenario.has(Scenario.Extra.HANGS) && body instanceof ProduceResponseData produced) {
      hangs.responding(machine(call.to), (ProduceRequestData) call.request, produced);
    }
    if (Seeds.IS_VERBOSE && !(call.request instanceof FetchRequestData)) {
      events.logged("broker " + call.to + " responds to " + call.request + " with " + body);
    }
    if (call.request instanceof FetchRequestData request
        && FetchRequest.replicaId(request) != FetchRequest.CONSUMER_REPLICA_ID
        && body instanceof FetchResponseData response) {
      for (FetchableTopicResponse topic : response.responses()) {
        for (PartitionData data : topic.partitions()) {
          if (data.records() instanceof MemoryRecords records && records.sizeInBytes() > 0) {
            partition(topic.topicId(), data.partitionIndex()).sentToFollower(records);
          } else if (FetchResponse.isDivergingEpoch(data)) {
            events.count("divergence");
          }
        }
      }
    }
  }

  void ended(BrokerProcess process, Machine.Ending ending) {
    network.ended(process);
    faults.ended(process, ending);
  }

  // ---- Lookups

  Machine machine(int id) {
    return machines.get(id - 1);
  }

  History partition(Uuid topicId, int index) {
    for (History partition : partitions) {
      if (partition.index == index && partition.topic.id().equals(topicId)) {
        return partition;
      }
    }
    throw new IllegalArgumentException("No partition " + index + " of topic " + topicId);
  }

  List<History> partitionsOf(Machine machine) {
    return partitions.stream()
        .filter(partition -> Replicas.contains(controller.state(partition).replicas, machine.id))
        .toList();
  }

  List<History> userPartitions() {
    return partitions.stream().filter(partition -> !partition.topic.isInternal()).toList();
  }

  /** A number that no other record or producer has. */
  long nextValue() {
    return values++;
  }

  /** The state of every replica, for a failure. */
  List<String> describe() {
    List<String> lines = new ArrayList<>();
    for (History partition : partitions) {
      PartitionRegistration state = controller.state(partition);
      lines.add(
          partition + ": committed to " + partition.end() + ", " + controller.describe(state));
      for (int id : state.replicas) {
        PartitionLog log = machine(id).log(partition);
        lines.add(
            "  broker "
                + id
                + ": "
                + (log == null
                    ? "no open log"
                    : log.view().offsets()
                        + (log.settings().isTiered()
                            ? ", local from " + log.view().localStart()
                            : "")
                        + (LogHealing.of(log).ranges().isEmpty()
                            ? ""
                            : ", lost " + LogHealing.of(log).ranges())));
      }
    }
    return lines;
  }
}
