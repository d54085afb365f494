package io.tidelog.cli.transactions;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.ClusterSurvey;
import io.tidelog.cli.client.Partitions;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.Row;
import io.tidelog.health.NodeReport.OpenTransaction;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.DescribeProducersResult;
import org.apache.kafka.clients.admin.DescribeTransactionsResult;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TransactionalIdNotFoundException;

/** Reads transactions from the coordinators and the partitions, and compares the two views. */
final class Transactions {
  /** The first offset of an open transaction in one partition, and its producer. */
  record Open(TopicPartition partition, long startOffset, ProducerState producer) {

    OpenTransaction undecided() {
      return new OpenTransaction(
          partition.topic(), partition.partition(), producer.producerId(), startOffset, true);
    }

    /** A producer without any marker has no coordinator epoch; 0 fences no coordinator. */
    int coordinatorEpoch() {
      return Math.max(0, producer.coordinatorEpoch().orElse(0));
    }

    boolean isSameAs(Open other) {
      return partition.equals(other.partition) && startOffset == other.startOffset;
    }
  }

  private static final Set<TransactionState> OPEN_STATES =
      Set.of(
          TransactionState.ONGOING,
          TransactionState.PREPARE_ABORT,
          TransactionState.PREPARE_COMMIT,
          TransactionState.PREPARE_EPOCH_FENCE);

  private final BrokerAdmin admin;
  private final BrokerOptions options;
  private int unauthorizedPartitions;

  Transactions(BrokerAdmin admin, BrokerOptions options) {
    this.admin = admin;
    this.options = options;
  }

  /** Whether the transaction has begun and its markers are not all written. */
  static boolean isOpen(TransactionDescription transaction) {
    return OPEN_STATES.contains(transaction.state());
  }

  static Row row(String id, TransactionDescription transaction) {
    Row row =
        Row.of("transaction")
            .with("transactionalId", id)
            .with("producerId", transaction.producerId())
            .with("producerEpoch", transaction.producerEpoch())
            .with("state", transaction.state().toString());
    if (isOpen(transaction)) {
      transaction
          .transactionStartTimeMs()
          .ifPresent(startMs -> row.with("since", Instant.ofEpochMilli(startMs)));
    }
    return row.with("timeoutMs", transaction.transactionTimeoutMs())
        .with(
            "partitions",
            transaction.topicPartitions().stream()
                .sorted(Partitions.ORDER)
                .map(TopicPartition::toString)
                .toList());
  }

  static Row hangingRow(Open open) {
    return Row.of("hanging")
        .with("topic", open.partition().topic())
        .with("partition", open.partition().partition())
        .with("startOffset", open.startOffset())
        .with("producerId", open.producer().producerId())
        .with("producerEpoch", open.producer().producerEpoch())
        .with("lastTimestamp", Instant.ofEpochMilli(open.producer().lastTimestamp()));
  }

  /** The transactional ids that the coordinators know: of these producers, or all if empty. */
  SortedMap<String, TransactionDescription> known(Set<Long> producerIds) {
    return describe(new ListTransactionsOptions().filterProducerIds(producerIds));
  }

  /** The transactional ids that had an open transaction when they were listed. */
  SortedMap<String, TransactionDescription> tracked() {
    return describe(new ListTransactionsOptions().filterStates(OPEN_STATES));
  }

  private SortedMap<String, TransactionDescription> describe(ListTransactionsOptions filter) {
    String what = "the transactions could not be listed";
    List<String> ids =
        admin.await(what, admin.admin().listTransactions(filter).all()).stream()
            .map(TransactionListing::transactionalId)
            .toList();
    SortedMap<String, TransactionDescription> known = new TreeMap<>();
    for (List<String> batch : BrokerAdmin.batches(ids)) {
      DescribeTransactionsResult result = admin.admin().describeTransactions(batch);
      for (String id : batch) {
        admin
            .awaitUnless(TransactionalIdNotFoundException.class, what, result.description(id))
            .ifPresent(transaction -> known.put(id, transaction));
      }
    }
    return known;
  }

  /** The open transactions in these partitions, as their leaders see them. */
  List<Open> openIn(List<TopicPartition> partitions) {
    List<Open> open = new ArrayList<>();
    for (List<TopicPartition> batch : BrokerAdmin.batches(partitions)) {
      DescribeProducersResult result = admin.admin().describeProducers(batch);
      for (TopicPartition partition : batch) {
        Optional<DescribeProducersResult.PartitionProducerState> state =
            admin.awaitIfAuthorized(
                "the producers of " + partition + " could not be described",
                result.partitionResult(partition));
        unauthorizedPartitions += state.isEmpty() ? 1 : 0;
        for (ProducerState producer : state.map(s -> s.activeProducers()).orElse(List.of())) {
          producer
              .currentTransactionStartOffset()
              .ifPresent(start -> open.add(new Open(partition, start, producer)));
        }
      }
    }
    return open;
  }

  /** The open transaction that starts at an offset. */
  Open at(String topic, int index, long startOffset) {
    List<TopicPartition> one = new Partitions(admin).of(topic, List.of(index));
    return openIn(one).stream()
        .filter(found -> found.startOffset() == startOffset)
        .findFirst()
        .orElseThrow(() ->
            unauthorizedPartitions > 0
                ? CommandException.failed(
                    "not authorized to describe the producers of " + one.get(0))
                : notOpen(one.get(0), startOffset));
  }

  static CommandException notOpen(TopicPartition partition, long startOffset) {
    return CommandException.failed(
        "no open transaction starts at offset %d of %s; `tidelog explain lso` prints the open ones"
            .formatted(startOffset, partition));
  }

  /** How many partitions {@link #openIn} had to skip. */
  int unauthorizedPartitions() {
    return unauthorizedPartitions;
  }

  /** The transactional id whose coordinator will end this transaction. */
  static Optional<String> trackedBy(Open open, Map<String, TransactionDescription> known) {
    return known.entrySet().stream()
        .filter(entry ->
            entry.getValue().producerId() == open.producer().producerId()
                && isOpen(entry.getValue())
                && entry.getValue().topicPartitions().contains(open.partition()))
        .map(Map.Entry::getKey)
        .findFirst();
  }

  /**
   * The transactions that no coordinator tracks, or whose outcome none knows. The partitions are
   * read again, because a transaction that ended between the two views also looks untracked.
   *
   * @param open read before {@code known}
   */
  List<Open> hanging(List<Open> open, Map<String, TransactionDescription> known) {
    // The coordinator of an undecided one may track its producer's next transaction.
    List<OpenTransaction> reported =
        open.stream().anyMatch(one -> trackedBy(one, known).isPresent())
            ? ClusterSurvey.read(options).hanging()
            : null;
    List<Open> suspects =
        open.stream()
            .filter(one ->
                trackedBy(one, known).isEmpty()
                    || (reported != null && reported.contains(one.undecided())))
            .toList();
    List<Open> still = openIn(suspects.stream().map(Open::partition).distinct().toList());
    return suspects.stream().filter(one -> still.stream().anyMatch(one::isSameAs)).toList();
  }
}
