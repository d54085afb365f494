package io.tidelog.healing;

import io.tidelog.config.ConfigLookup;
import io.tidelog.controller.ClusterControl;
import io.tidelog.healing.HealingHost.HostedTopic;
import io.tidelog.healing.HealingRules.Consent;
import io.tidelog.healing.HealingRules.Role;
import io.tidelog.healing.HealingRules.Silence;
import io.tidelog.healing.HealingRules.Verdict;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.heal.LogLosses;
import io.tidelog.storage.heal.SourceId;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.OffsetRanges;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.ChangeMarker.Scope;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.pace.Backoff;
import io.tidelog.storage.runtime.Scheduler;
import io.tidelog.storage.store.LogChanges;
import io.tidelog.storage.store.LogSelection;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.storage.tier.LogTier;
import io.tidelog.storage.view.LogChangedException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.ClusterImage;
import org.apache.kafka.image.ConfigurationsImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches the local replicas for lost offsets, and runs a {@link HealingRound} for each until it
 * lacks no offsets. An elected replica that waits to lead gets an {@link EndSearch} instead.
 * Thread-safe.
 *
 * <p>Time decides only when a round is repeated. {@link HealingRules} decides what follows it.
 */
public final class Healer {
  private static final Logger LOG = LoggerFactory.getLogger(Healer.class);
  static final long SCAN_MS = 250;
  private static final long MAX_PAUSE_MS = 8000;

  /** For a sole replica whose copies have responded. A store charges for each request. */
  private static final long MAX_SOLE_PAUSE_MS = 300_000;

  /** Each holds one response in the heap, and at times a background thread. */
  private static final int MAX_ROUNDS = 2;

  /** Producers wait for these. */
  private static final int MAX_URGENT_ROUNDS = 16;

  /**
   * What a local replica lacks, and no replica that responds can supply.
   *
   * @param isLeader whether this broker is the leader in the metadata
   * @param ranges by ascending offset; one without an end means that the replica does not lead yet,
   *     because the silent replicas may have later records
   * @param silent the sources that did not respond
   * @param isOnlyReused whether a lost unflushed tail explains all the ranges
   */
  public record Unavailable(
      TopicPartition partition,
      boolean isLeader,
      List<OffsetRange> ranges,
      List<SourceId> silent,
      boolean isOnlyReused) {
    public Unavailable(
        TopicPartition partition,
        boolean isLeader,
        List<OffsetRange> ranges,
        List<SourceId> silent) {
      this(partition, isLeader, ranges, silent, false);
    }

    public boolean isEndUnknown() {
      return ranges.stream().anyMatch(OffsetRange::isOpen);
    }

    public List<Integer> silentBrokers() {
      return SourceId.brokersAmong(silent);
    }

    /** The number of offsets; 0 if the end is unknown. */
    public long count() {
      return isEndUnknown() ? 0 : ranges.stream().mapToLong(r -> r.end() - r.start()).sum();
    }

    /** What is unavailable, and what an operator can do about it. */
    public String message() {
      return "%s cannot read %s. %s"
          .formatted(partition, describe(ranges), advice(partition, silent));
    }
  }

  private record Order(OffsetRange range, CompletableFuture<List<OffsetRange>> givenUp) {}

  /** A change of any of these is a reason to ask again at once. */
  private record Situation(
      List<OffsetRange> lost, int leaderEpoch, boolean isElected, List<Integer> up) {}

  private record Idle(HostedTopic topic, Replica partition, Task task) {}

  private static final class Task {
    final List<Order> orders = new ArrayList<>();
    boolean isRunning;
    Situation tried;
    final Backoff backoff = new Backoff(SCAN_MS);
    long dueMs = Long.MIN_VALUE;
    Object logged;
    volatile boolean haveAllResponded;
  }

  private final HealingHost host;
  private final LogChanges changes;
  private final Scheduler scheduler;
  private final LongSupplier nowMs;
  private final ReplicaReaders readers;
  private final Consumer<Uuid> giveRoles;
  private final int nodeId;
  private final LongAdder givenUpOffsets = new LongAdder();

  /** Guarded by this, like the tasks and the count. */
  private final Map<PartitionLog, Task> tasks = new LinkedHashMap<>();

  private int rounds;

  /** Null until the node's features have started. */
  private volatile List<StoredCopy> copies;

  private final boolean isAlone;

  /**
   * @param giveRoles lets the elected replicas of a topic lead
   */
  public Healer(
      HealingHost host,
      LogChanges changes,
      ClusterControl control,
      Scheduler scheduler,
      LongSupplier nowMs,
      Consumer<Uuid> giveRoles) {
    this.host = host;
    this.changes = changes;
    this.scheduler = scheduler;
    this.nowMs = nowMs;
    this.readers = new ReplicaReaders(control, scheduler::execute, this::isUp);
    this.giveRoles = giveRoles;
    this.isAlone = control == null;
    this.nodeId = host.node().nodeId();
  }

  /**
   * For a single node. It only serves {@link #giveUp} until {@link #ask} gives it stored copies.
   */
  public static Healer alone(HealingHost host, LogChanges changes, Surroundings around) {
    return new Healer(host, changes, null, around.scheduler(), around::elapsedMs, topic -> {});
  }

  /** Sets the sources besides the replicas. The logs that have such a copy wait for this call. */
  public void ask(List<StoredCopy> started) {
    copies = started;
    if (isAlone) {
      watch();
    }
  }

  public ReplicaReaders readers() {
    return readers;
  }

  public void watch() {
    LogSelection damaged = changes.select("healing", Scope.CONDITION, this::needsTask);
    scheduler.every(SCAN_MS, () -> scan(damaged.current()));
  }

  /** The local replicas with offsets that no reachable replica has, and at which reads fail. */
  public List<Unavailable> unavailable() {
    return collect(host, Healer::unavailableIn);
  }

  /** What an operator can give up: the unavailable offsets, and those that consumers skip. */
  public static List<Unavailable> toGiveUp(HealingHost host) {
    return collect(host, Healer::toGiveUpIn);
  }

  private static Optional<Unavailable> toGiveUpIn(Replica partition) {
    if (!partition.isLocal() || partition.isClosed()) {
      return Optional.empty();
    }
    Optional<Unavailable> unavailable = unavailableIn(partition);
    OffsetRanges skipped = LogLosses.of(partition.log()).all();
    if (skipped.isEmpty() || lacksEnd(partition)) {
      return unavailable;
    }
    return Optional.of(
        new Unavailable(
            partition.topicPartition(),
            partition.isLeader(),
            skipped.plus(unavailable.map(Unavailable::ranges).orElse(List.of())),
            unavailable.map(Unavailable::silent).orElse(List.of()),
            !needsHealing(partition) && LogLosses.of(partition.log()).damage().isEmpty()));
  }

  private static List<Unavailable> collect(
      HealingHost host, Function<Replica, Optional<Unavailable>> of) {
    List<Unavailable> all = new ArrayList<>();
    for (HostedTopic topic : host.all()) {
      for (Replica partition : topic.partitions()) {
        of.apply(partition).ifPresent(all::add);
      }
    }
    all.sort(Comparator.comparing(Unavailable::partition));
    return all;
  }

  /** The offsets of one replica that no reachable source has, if there are any. */
  public static Optional<Unavailable> unavailableIn(Replica partition) {
    if (!needsHealing(partition)) {
      return Optional.empty();
    }
    LogHealing healing = LogHealing.of(partition.log());
    LogHealing.Search search = healing.search();
    boolean isElected = partition instanceof Replica.Elected;
    List<OffsetRange> ranges =
        lacksEnd(partition) || (healing.isSole() && !healing.hasCopy())
            ? lostOf(partition)
            : healing.ranges().intersect(search.ranges());
    boolean isLeader = isElected || partition.isLeader();
    return ranges.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Unavailable(partition.topicPartition(), isLeader, ranges, search.silent()));
  }

  /** The offsets that were given up since startup. */
  public long givenUpOffsets() {
    return givenUpOffsets.sum();
  }

  private static List<OffsetRange> lostOf(Replica partition) {
    LogHealing healing = LogHealing.of(partition.log());
    if (!lacksEnd(partition)) {
      return healing.ranges();
    }
    return (healing.awaitsEnd() || healing.search().ranges().isEmpty())
            && !healing.search().silent().isEmpty()
        ? List.of(OffsetRange.from(partition.log().view().end()))
        : List.of();
  }

  /**
   * Asks the other replicas once more, and gives up the offsets of a range that none supplies. A
   * range without an end instead lets an elected replica lead without the silent ones.
   *
   * @return the offsets that were given up
   */
  public CompletableFuture<List<OffsetRange>> giveUp(TopicPartition name, OffsetRange range) {
    Replica partition =
        host.find(name.topic()).flatMap(topic -> topic.partition(name.partition())).orElse(null);
    if (partition == null || !partition.isLocal() || partition.isClosed()) {
      return CompletableFuture.failedFuture(
          new NotLeaderOrFollowerException("This broker has no usable replica of " + name + "."));
    }
    Order order = new Order(range, new CompletableFuture<>());
    synchronized (this) {
      tasks.computeIfAbsent(partition.log(), log -> new Task()).orders.add(order);
    }
    scheduler.execute(() -> scan(Set.of()));
    return order.givenUp;
  }

  private static boolean needsHealing(Replica partition) {
    return partition.isLocal()
        && !partition.isClosed()
        && (lacksEnd(partition) || !LogHealing.of(partition.log()).ranges().isEmpty());
  }

  private static boolean lacksEnd(Replica partition) {
    return partition instanceof Replica.Elected || LogHealing.of(partition.log()).awaitsEnd();
  }

  private static boolean holdsProducers(Replica partition) {
    return partition.isLeader()
        && !partition.isClosed()
        && LogHealing.of(partition.log()).holdsProducers();
  }

  private boolean needsTask(PartitionLog log) {
    return host.replicaOf(log).filter(one -> needsHealing(one) || holdsProducers(one)).isPresent();
  }

  /** Adds a task for each of these logs that has none, and starts the rounds that are due. */
  private void scan(Set<PartitionLog> damaged) {
    readers.dropFenced();
    synchronized (this) {
      damaged.forEach(log -> tasks.computeIfAbsent(log, added -> new Task()));
      tasks.entrySet().removeIf(entry -> isObsolete(entry.getKey(), entry.getValue()));
      List<Idle> idle = new ArrayList<>();
      tasks.forEach((log, task) -> {
        HostedTopic topic = host.find(log.topicPartition().topic()).orElse(null);
        Replica partition = host.replicaOf(log).orElse(null);
        if (topic != null && partition != null && !task.isRunning) {
          idle.add(new Idle(topic, partition, task));
        }
      });
      idle.sort(Comparator.comparingLong(each -> each.task.dueMs)); // So that none starves.
      idle.forEach(each -> startIfDue(each.topic, each.partition, each.task));
    }
  }

  private static boolean isObsolete(PartitionLog log, Task task) {
    if (log.isClosed()) {
      task.orders.forEach(
          order -> order.givenUp.completeExceptionally(Errors.KAFKA_STORAGE_ERROR.exception()));
    }
    return log.isClosed();
  }

  private void startIfDue(HostedTopic topic, Replica partition, Task task) {
    boolean isElected = partition instanceof Replica.Elected;
    LogHealing healing = LogHealing.of(partition.log());
    if (holdsProducers(partition) && !isElected && healing.awaited().isEmpty()) {
      healing.admitProducers();
    }
    if (task.orders.isEmpty() && !needsHealing(partition)) {
      healing.searched(LogHealing.Search.NONE);
      tasks.remove(partition.log());
      return;
    }
    boolean isDue = !situationOf(partition).equals(task.tried) || nowMs.getAsLong() >= task.dueMs;
    // A follower truncates an unknown end, and without a leader nothing says what belongs there.
    boolean isPossible = isElected || !healing.hasOpenEnd();
    boolean hasSource = !healing.isSole() || healing.awaitsEnd() || !healing.awaited().isEmpty();
    // The remote log decides first where the only replica continues.
    boolean isEarly =
        !isElected
            && healing.hasCopy()
            && (copies == null || (healing.isSole() && LogTier.of(partition.log()).isHeld()));
    boolean isWanted = !task.orders.isEmpty() || (isDue && isPossible && hasSource && !isEarly);
    int maxRounds = holdsProducers(partition) ? MAX_URGENT_ROUNDS : MAX_ROUNDS;
    boolean hasSlot = isElected || rounds < maxRounds;
    if (!isWanted || !hasSlot) {
      return;
    }
    task.isRunning = true;
    rounds += isElected ? 0 : 1;
    List<Order> orders = List.copyOf(task.orders);
    task.orders.clear();
    scheduler.execute(() -> run(topic, partition, task, orders));
  }

  @SuppressWarnings("FutureReturnValueIgnored") // the callback handles both outcomes
  private void run(HostedTopic topic, Replica partition, Task task, List<Order> orders) {
    long startMs = nowMs.getAsLong();
    Situation before = situationOf(partition);
    List<OffsetRange> ordered = orders.stream().map(Order::range).toList();
    ReplicaReader reader = readers.of(topic.id(), partition.index());
    CompletableFuture.completedFuture(null)
        .thenCompose(
            step(none ->
                partition instanceof Replica.Elected
                    ? settleEnd(topic, partition, reader, ordered)
                    : heal(topic, partition, task, reader, ordered)))
        .whenComplete((givenUp, failure) -> {
          Throwable cause = failure == null ? null : Errors.maybeUnwrapException(failure);
          for (Order order : orders) {
            if (cause == null) {
              order.givenUp.complete(OffsetRanges.of(givenUp).intersect(List.of(order.range)));
            } else {
              order.givenUp.completeExceptionally(cause);
            }
          }
          ended(partition, task, before, startMs, cause);
          if (!(partition instanceof Replica.Elected)) {
            scan(Set.of());
          }
        });
  }

  private CompletableFuture<List<OffsetRange>> settleEnd(
      HostedTopic topic, Replica partition, ReplicaReader reader, List<OffsetRange> ordered) {
    LogHealing healing = LogHealing.of(partition.log());
    EndSearch search = new EndSearch(partition.log(), reader, partition.leaderEpoch());
    return search
        .ask(sourcesOf(partition.state()))
        .thenCompose(
            step(silent -> {
              if (search.truncateDiverged(((Replica.Elected) partition).isForced())) {
                LOG.info(
                    "{}: truncated to offset {}, because another replica has a later leader epoch there",
                    partition.topicPartition(),
                    partition.log().view().end());
                return settleEnd(topic, partition, reader, ordered);
              }
              Set<Silence> why = EnumSet.noneOf(Silence.class);
              silent.forEach(id -> why.add(silenceOf(id, !search.unreachable().contains(id))));
              if (HealingRules.mayLead(healing.end(), why, consent(topic, ordered))) {
                return search
                    .settle()
                    .thenCompose(gained -> lead(topic, (Replica.Elected) partition, gained));
              }
              List<SourceId> ids = silent.stream().<SourceId>map(SourceId.Replica::new).toList();
              healing.searched(new LogHealing.Search(List.of(), ids, -1));
              return CompletableFuture.completedFuture(List.of());
            }));
  }

  private CompletableFuture<List<OffsetRange>> lead(
      HostedTopic topic, Replica.Elected elected, OffsetRange gained) {
    if (gained.end() > gained.start()) {
      LOG.warn(
          "{} was elected without {}, and restores them from another replica",
          elected.topicPartition(),
          gained.describe());
    }
    LogHealing.of(elected.log()).searched(LogHealing.Search.NONE);
    return host.settleRemote(elected.log(), elected.leaderEpoch())
        .thenApply(
            step(settled -> {
              LogHealing.of(elected.log()).endIsKnown();
              elected.isSettled().set(true);
              giveRoles.accept(topic.id());
              return List.of();
            }));
  }

  private CompletableFuture<List<OffsetRange>> heal(
      HostedTopic topic,
      Replica partition,
      Task task,
      ReplicaReader reader,
      List<OffsetRange> ordered)
      throws IOException {
    LogHealing healing = LogHealing.of(partition.log());
    // A range that a read finds during the round may not be asked of every replica.
    OffsetRanges asked = healing.ranges();
    List<RestoreSource> sources = sourcesOf(partition.state()).stream().map(reader::of).toList();
    HealingRound round = new HealingRound(partition.log(), sources);
    Supplier<Verdict> rules =
        () ->
            HealingRules.afterRound(
                roleOf(partition),
                asked,
                healing.accepted(),
                silenceIn(round),
                consent(topic, ordered));
    return round
        .restore()
        .thenCompose(none -> round.restoreFrom(copiesOf(partition.log()), partition.leaderEpoch()))
        .thenCompose(
            step(restored -> {
              Verdict verdict = rules.get();
              if (verdict.serves()) {
                healing.serve();
              }
              return round.splice(verdict.givesUp()).thenApply(spliced -> verdict.givesUp());
            }))
        .thenApply(
            step(doomed -> {
              List<OffsetRange> givenUp = new ArrayList<>(round.giveUp(doomed));
              givenUp.addAll(LogLosses.of(partition.log()).accept(ordered));
              givenUp.forEach(range -> givenUpOffsets.add(range.end() - range.start()));
              int leader = partition.state().leader;
              boolean hasAskedLeader =
                  leader >= 0 && !round.silent().contains(new SourceId.Replica(leader));
              OffsetRanges left = healing.ranges().intersect(asked);
              int epoch = hasAskedLeader ? partition.leaderEpoch() : -1;
              healing.searched(new LogHealing.Search(left, round.undecided(), epoch));
              if (!left.isEmpty() && rules.get().skips()) {
                healing.skipUnavailable();
              }
              task.haveAllResponded = round.silent().isEmpty();
              return givenUp;
            }));
  }

  private static Role roleOf(Replica partition) {
    Role amongSeveral = partition.isLeader() ? Role.LEADER : Role.FOLLOWER;
    return LogHealing.of(partition.log()).isSole() ? Role.SOLE : amongSeveral;
  }

  private Set<Silence> silenceIn(HealingRound round) {
    Set<Silence> all = EnumSet.noneOf(Silence.class);
    for (SourceId source : round.undecided()) {
      if (source instanceof SourceId.Replica replica) {
        boolean isSilent = round.silent().contains(source);
        all.add(isSilent ? silenceOf(replica.brokerId(), false) : Silence.UNPROVEN);
      } else {
        all.add(Silence.STORED_COPY);
      }
    }
    return all;
  }

  private Silence silenceOf(int brokerId, boolean hasResponded) {
    if (isUp(brokerId)) {
      return hasResponded ? Silence.ERROR : Silence.NO_RESPONSE;
    }
    ClusterImage cluster = host.image().cluster();
    boolean isLater = cluster.brokerEpoch(brokerId) > cluster.brokerEpoch(nodeId);
    return isLater && !cluster.broker(brokerId).inControlledShutdown()
        ? Silence.STARTING
        : Silence.DOWN;
  }

  private List<RestoreSource> copiesOf(PartitionLog log) {
    List<StoredCopy> started = copies;
    return started == null
        ? List.of()
        : started.stream().flatMap(copy -> copy.sourceFor(log).stream()).toList();
  }

  private Consent consent(HostedTopic topic, List<OffsetRange> ordered) {
    ConfigurationsImage configs = host.image().configs();
    Map<String, String> own = configs.configMapForResource(ConfigLookup.topic(topic.name()));
    return new Consent(ordered, host.configs().allowsUncleanElection(configs, own));
  }

  private synchronized void ended(
      Replica partition, Task task, Situation before, long startMs, Throwable failure) {
    task.isRunning = false;
    rounds -= partition instanceof Replica.Elected ? 0 : 1;
    if (partition.isStillLeader() && !(failure instanceof LogChangedException)) {
      LogHealing.of(partition.log()).admitProducers();
    }
    long now = nowMs.getAsLong();
    boolean isSettled =
        failure == null && task.haveAllResponded && LogHealing.of(partition.log()).isSole();
    long maxPauseMs = isSettled ? MAX_SOLE_PAUSE_MS : MAX_PAUSE_MS;
    if (!before.equals(task.tried)) {
      task.backoff.reset();
    }
    task.tried = before;
    // A round may read much and restore nothing, and must then not take all of the disk's time.
    task.dueMs = now + Math.max(task.backoff.nextMs(maxPauseMs), now - startMs);
    if (partition.isClosed() || failure instanceof LogChangedException) {
      return;
    }
    LogHealing.Search search = LogHealing.of(partition.log()).search();
    List<OffsetRange> lost =
        lacksEnd(partition)
            ? lostOf(partition)
            : OffsetRanges.of(search.ranges()).intersect(LogHealing.of(partition.log()).ranges());
    Object report = failure == null ? List.of(lost, search.silent()) : failure.getClass();
    if (report.equals(task.logged)) {
      return;
    }
    task.logged = report;
    if (failure instanceof IOException) {
      LOG.warn(
          "Healing {} failed and is retried: {}", partition.topicPartition(), failure.getMessage());
    } else if (failure != null) {
      LOG.error("Healing {} failed with an internal error", partition.topicPartition(), failure);
    } else if (!lost.isEmpty()) {
      LOG.warn(
          "{} cannot read {}. {}",
          partition.topicPartition(),
          describe(lost),
          advice(partition.topicPartition(), search.silent()));
    }
  }

  /** The first few ranges, for a message. */
  public static String describe(List<OffsetRange> ranges) {
    return ranges.stream()
            .limit(3)
            .map(range ->
                range.isOpen()
                    ? "any records from offset %d on, and does not lead yet"
                        .formatted(range.start())
                    : range.describe())
            .collect(Collectors.joining(", "))
        + (ranges.size() > 3 ? " and " + (ranges.size() - 3) + " more ranges" : "");
  }

  /** What an operator can do about offsets that no reachable replica has. */
  public static String advice(TopicPartition partition, List<SourceId> silent) {
    return "%s, or accept the loss with `tidelog cluster give-up %s --partition %d`."
        .formatted(remedy(silent), partition.topic(), partition.partition());
  }

  private static String remedy(List<SourceId> silent) {
    List<Integer> brokers = SourceId.brokersAmong(silent);
    if (!brokers.isEmpty()) {
      return "The replicas on brokers %s do not respond, or cannot prove that they have them. An idempotent producer may wait, or store a retried batch twice. Start those that are down"
          .formatted(brokers);
    }
    return silent.isEmpty()
        ? "No other replica has them. Restore the files"
        : "The %s does not respond, or cannot prove that it has them. If the topic is compacted further than that copy, giving up takes what the copy has, and deleted keys can come back. An idempotent producer may wait. Check the store and the broker's log"
            .formatted(silent.contains(SourceId.Copy.BACKUP) ? "backup" : "remote store");
  }

  private Situation situationOf(Replica partition) {
    return new Situation(
        LogHealing.of(partition.log()).ranges(),
        partition.leaderEpoch(),
        partition instanceof Replica.Elected,
        sourcesOf(partition.state()).stream().sorted().filter(this::isUp).toList());
  }

  /** The leader, then the rest of the ISR, then the others. */
  private List<Integer> sourcesOf(PartitionRegistration state) {
    return Arrays.stream(state.replicas)
        .filter(id -> id != nodeId)
        .boxed()
        .sorted(
            Comparator.comparing((Integer id) -> id != state.leader)
                .thenComparing(id -> !Replicas.contains(state.isr, id)))
        .toList();
  }

  private boolean isUp(int brokerId) {
    BrokerRegistration broker = host.image().cluster().broker(brokerId);
    return broker != null && !broker.fenced();
  }

  private interface Step<T, R> {
    R apply(T input) throws IOException;
  }

  private static <T, R> Function<T, R> step(Step<T, R> step) {
    return input -> {
      try {
        return step.apply(input);
      } catch (IOException e) {
        throw new CompletionException(e);
      }
    };
  }
}
