package io.tidelog.coordinator.txn;

import static org.apache.kafka.common.internals.Topic.TRANSACTION_STATE_TOPIC_NAME;

import io.tidelog.coordinator.MarkerWriter;
import io.tidelog.coordinator.txn.Inquiry.Result;
import io.tidelog.coordinator.txn.Inquiry.Verdict;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.Partition;
import io.tidelog.storage.heal.DoubtedTransaction;
import io.tidelog.storage.log.LogClosedException;
import io.tidelog.storage.pace.Backoff;
import io.tidelog.storage.producer.EndTransactionMarker;
import io.tidelog.storage.producer.EndTransactionMarker.Outcome;
import io.tidelog.storage.producer.TransactionProtocol;
import io.tidelog.storage.store.Surroundings;
import java.io.IOException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListTransactionsRequest;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resolves the transactions that may have lost their markers: those that are open after a startup,
 * an election or a restore in a partition that this broker leads. Thread-safe. Its invariants:
 *
 * <ol>
 *   <li>Only a marker in the log ends such a transaction, so all replicas and the group coordinator
 *       get the same outcome.
 *   <li>Until it is resolved, the partition accepts no batch of its producer and no marker of its
 *       coordinator. Either could belong to a later transaction.
 *   <li>The outcome comes from the marker's remaining bytes, the coordinator or an operator. No
 *       timer decides it.
 * </ol>
 *
 * <p>A transaction that began after the startup, election or restore is ignored. A coordinator that
 * has lost its last records would otherwise return the producer's next transaction.
 */
final class TransactionResolver {
  private static final Logger LOG = LoggerFactory.getLogger(TransactionResolver.class);
  private static final long FIRST_BACKOFF_MS = 25;
  private static final long MAX_BACKOFF_MS = 1_000;

  /** Each attempt reads the coordinator's log, which can learn little more. */
  private static final long MAX_UNDECIDED_BACKOFF_MS = 30_000;

  private final CombinedNode node;
  private final MarkerWriter markers;
  private final Function<Inquiry, CompletableFuture<Result>> local;
  private final Surroundings around;
  private final Map<Key, Doubt> doubts = new ConcurrentHashMap<>();

  /**
   * The transactions whose marker is under way, perhaps in the group coordinator's queue. No second
   * verdict counts then, or that marker could end the producer's next transaction.
   */
  private final Set<Key> ending = ConcurrentHashMap.newKeySet();

  private final CompletableFuture<Void> started = new CompletableFuture<>();
  private volatile boolean isClosed;

  private record Key(TopicPartition partition, long producerId) {}

  TransactionResolver(
      CombinedNode node,
      MarkerWriter markers,
      Function<Inquiry, CompletableFuture<Result>> local,
      Surroundings around) {
    this.node = node;
    this.markers = markers;
    this.local = local;
    this.around = around;
  }

  /** Starts to resolve a transaction that is in doubt, and discards earlier results for it. */
  void add(DoubtedTransaction open) {
    Doubt doubt = new Doubt(open);
    Doubt replaced = doubts.put(doubt.key, doubt);
    if (replaced != null) {
      around.scheduler().execute(() -> replaced.examined.complete(null));
    }
    CompletableFuture<?> unused = started.thenRunAsync(doubt::attempt, around.scheduler()::execute);
  }

  /** The coordinators may be asked from now on. */
  void start() {
    started.complete(null);
  }

  void close() {
    isClosed = true;
  }

  /** Completes when a producer's transaction is no longer in doubt, or needs an operator. */
  CompletableFuture<Void> examined(TopicPartition partition, long producerId) {
    Doubt doubt = doubts.get(new Key(partition, producerId));
    return doubt == null ? CompletableFuture.completedFuture(null) : doubt.examined;
  }

  boolean hasUndecided() {
    return doubts.values().stream().anyMatch(doubt -> doubt.isUndecided);
  }

  /** The partitions that have waited this long for a verdict on a transaction, and still ask. */
  List<TopicPartition> inDoubtFor(long ms) {
    long nowMs = around.scheduler().elapsedMs(around.clock());
    return doubts.values().stream()
        .filter(doubt -> nowMs - doubt.sinceMs >= ms && !doubt.isUndecided && doubt.isCurrent())
        .filter(doubt -> doubt.partition().isPresent())
        .map(doubt -> doubt.name)
        .distinct()
        .sorted(Comparator.comparing(TopicPartition::toString))
        .toList();
  }

  boolean isUndecided(TopicPartition partition, long producerId) {
    Doubt doubt = doubts.get(new Key(partition, producerId));
    return doubt != null && doubt.isUndecided && doubt.open.isInDoubt();
  }

  /** How many partitions of {@code __transaction_state} each broker leads; -1 for no leader. */
  private Map<Integer, Integer> coordinators() {
    Map<Integer, Integer> shards = new TreeMap<>();
    node.cache()
        .find(TRANSACTION_STATE_TOPIC_NAME)
        .ifPresent(topic ->
            topic.partitions().forEach(one -> shards.merge(one.state().leader, 1, Integer::sum)));
    return shards;
  }

  /** One transaction. Its monitor is taken before the resolver's, and that before a log's lock. */
  private final class Doubt {
    private final Key key;
    private final DoubtedTransaction open;
    private final TopicPartition name;
    private final CompletableFuture<Void> examined = new CompletableFuture<>();

    private final long sinceMs = around.scheduler().elapsedMs(around.clock());

    /** The brokers whose response is pending. */
    private final Set<Integer> asked = new HashSet<>();

    /** By broker, how many shards do not have the producer. */
    private final Map<Integer, Integer> searched = new HashMap<>();

    private DoubtedTransaction.Evidence shown;
    private long beforeMs = around.clock().millis();
    private boolean isSuspect;
    private boolean hasMetOtherSoftware;
    private final Backoff backoff = new Backoff(FIRST_BACKOFF_MS);
    private volatile boolean isUndecided;

    Doubt(DoubtedTransaction open) {
      this.open = open;
      this.name = new TopicPartition(open.partition().topic(), open.partition().partition());
      this.key = new Key(name, open.producer().producerId());
    }

    private boolean isCurrent() {
      return !isClosed && equals(doubts.get(key)) && open.isInDoubt();
    }

    private Optional<Partition> partition() {
      return node.cache()
          .find(name.topic())
          .flatMap(topic -> topic.partition(name.partition()))
          .filter(Partition::isStillLeader);
    }

    synchronized void attempt() {
      if (!isCurrent()) {
        doubts.remove(key, this);
        examined.complete(null);
        return;
      }
      long pauseMs = backoff.nextMs(isUndecided ? MAX_UNDECIDED_BACKOFF_MS : MAX_BACKOFF_MS);
      around.scheduler().after(pauseMs, this::attempt);
      Partition partition = partition().orElse(null);
      if (partition == null) {
        return;
      }
      try {
        if (shown == null) {
          if (!isSuspect && open.wasUndecided()) {
            isSuspect = true;
            beforeMs = 0;
          }
          // An election alone loses no marker, because the coordinator waits until it is committed.
          isSuspect |= partition.state().replicas.length == 1;
          shown = open.read(isSuspect);
          if (shown.hasGap() && !isSuspect) {
            isSuspect = true;
            shown = open.read(true);
          }
        }
      } catch (IOException | LogClosedException e) {
        LOG.debug("Could not read the transaction at offset {} of {}", open.start(), name, e);
        return;
      }
      Map<Integer, Integer> coordinators = coordinators();
      if (shown.corruptMarker().isPresent()) {
        end(shown.corruptMarker().get(), "the remains of its marker");
      } else if (coordinators.isEmpty()) {
        undecided();
      } else {
        coordinators.keySet().stream().filter(id -> id >= 0).forEach(this::ask);
      }
    }

    private void ask(int broker) {
      if (!asked.add(broker)) {
        return;
      }
      boolean isLocal = broker == node.cache().node().nodeId();
      Inquiry inquiry =
          new Inquiry(
              name,
              key.producerId,
              open.producer().epoch(),
              isSuspect,
              shown.hasGap(),
              open.lostMarker(),
              shown.afterMs(),
              shown.firstMs(),
              beforeMs,
              node.cluster().isEmpty() ? -1 : around.clock().millis());
      CompletableFuture<Result> result =
          isLocal
              ? local.apply(inquiry)
              : node.cluster()
                  .orElseThrow()
                  .sendToBroker(broker, new ListTransactionsRequest.Builder(inquiry.request()))
                  .thenApplyAsync(
                      response -> read(broker, (ListTransactionsResponseData) response.data()),
                      around.scheduler()::execute);
      CompletableFuture<?> unused =
          result.whenCompleteAsync(
              (response, failure) -> take(broker, inquiry, response), around.scheduler()::execute);
    }

    private synchronized Result read(int broker, ListTransactionsResponseData response) {
      Errors.forCode(response.errorCode()).maybeThrow();
      Optional<Result> result = Result.of(response);
      if (result.isPresent()) {
        return result.get();
      }
      hasMetOtherSoftware = true;
      List<ListTransactionsResponseData.TransactionState> listed = response.transactionStates();
      if (listed.isEmpty()) {
        return new Result(Verdict.NOT_HERE, coordinators().getOrDefault(broker, 0));
      }
      boolean isOpen = Transactions.OPEN_STATES.contains(listed.get(0).transactionState());
      return new Result(isOpen ? withoutHistory() : Verdict.UNKNOWN, 0);
    }

    /** Kafka and releases before 0.4 cannot distinguish a transaction from the next one. */
    private Verdict withoutHistory() {
      return shown == null || shown.hasGap() ? Verdict.UNKNOWN : Verdict.OPEN;
    }

    private synchronized void take(int broker, Inquiry inquiry, Result result) {
      asked.remove(broker);
      searched.remove(broker);
      if (result == null || shown == null || inquiry.isSuspect() != isSuspect || !isCurrent()) {
        return;
      }
      if (ending.contains(key)) {
        return;
      }
      LOG.debug("Broker {} responds to {} with {}", broker, inquiry, result);
      Verdict verdict = result.verdict();
      if (verdict == Verdict.NOT_HERE) {
        Map<Integer, Integer> coordinators = coordinators();
        searched.put(broker, result.shards());
        searched.keySet().retainAll(coordinators.keySet());
        if (!searched.equals(coordinators)) {
          return;
        }
        // Their ACLs may hide the producer.
        verdict = hasMetOtherSoftware ? withoutHistory() : Verdict.UNKNOWN;
      }
      if (verdict == Verdict.OPEN) {
        if (isUndecided) {
          record(false);
        }
        open.confirmOpen();
        examined.complete(null);
      } else if (verdict != Verdict.UNKNOWN) {
        end(verdict == Verdict.COMMITTED ? Outcome.COMMIT : Outcome.ABORT, "its coordinator");
      } else if (isSuspect) {
        undecided();
      } else {
        isSuspect = true;
        shown = null;
      }
    }

    private void end(Outcome outcome, String source) {
      if (awaitsRestore()) {
        return;
      }
      if (shown.continuesAfterGap() && shown.corruptMarker().isEmpty()) {
        undecided();
        return;
      }
      int coordinatorEpoch = Math.max(0, open.producer().coordinatorEpoch());
      EndTransactionMarker marker =
          new EndTransactionMarker(
              key.producerId,
              open.producer().epoch(),
              coordinatorEpoch,
              outcome,
              TransactionProtocol.V1);
      synchronized (TransactionResolver.this) { // An operator may be ending it.
        if (isCurrent() && ending.add(key)) {
          CompletableFuture<?> unused =
              markers
                  .write(name, marker, true)
                  .whenComplete((done, failure) -> ending.remove(key))
                  .thenRun(() -> ended(outcome, source));
        }
      }
    }

    /** Restored offsets may have its marker, or a later transaction that a new one would end. */
    private boolean awaitsRestore() {
      return open.hasLostOffsets();
    }

    private void ended(Outcome outcome, String source) {
      LOG.warn(
          "{}: the transaction of producer {} at offset {} had lost its marker; {} it according to {}",
          name,
          key.producerId,
          open.start(),
          outcome == Outcome.COMMIT ? "committed" : "aborted",
          source);
      examined.complete(null);
    }

    private void record(boolean undecided) {
      try {
        open.setUndecided(undecided);
      } catch (IOException e) {
        LOG.warn("{}: could not record the state of a transaction: {}", name, e.getMessage());
      }
    }

    private void undecided() {
      if (!isUndecided && !awaitsRestore()) {
        record(true);
        isUndecided = true;
        examined.complete(null);
        LOG.warn(
            "{}: the transaction of producer {} at offset {} is open, and no coordinator knows its outcome. Its producer and read_committed consumers wait until you run `tidelog transactions commit` or `abort`",
            name,
            key.producerId,
            open.start());
      }
    }
  }
}
