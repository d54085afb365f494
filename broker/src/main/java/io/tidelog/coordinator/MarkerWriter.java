package io.tidelog.coordinator;

import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import io.tidelog.storage.limit.Limit;
import io.tidelog.storage.log.FencedLogException;
import io.tidelog.storage.log.LogClosedException;
import io.tidelog.storage.producer.ActiveProducer;
import io.tidelog.storage.producer.EndTransactionMarker;
import io.tidelog.storage.producer.ProducerStateException;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;

/**
 * Writes transaction markers. Markers for {@code __consumer_offsets} go through the group
 * coordinator; all others go directly to the log. Thread-safe.
 */
public final class MarkerWriter {
  private final MetadataCache topics;
  private final BiFunction<TopicPartition, EndTransactionMarker, CompletableFuture<Void>> offsets;

  /**
   * @param offsets writes a marker to a partition of {@code __consumer_offsets}
   */
  public MarkerWriter(
      MetadataCache topics,
      BiFunction<TopicPartition, EndTransactionMarker, CompletableFuture<Void>> offsets) {
    this.topics = topics;
    this.offsets = offsets;
  }

  /**
   * Writes a transaction's markers, each on the broker that leads its partition now. The futures
   * are those of {@link #write}; cancel them to stop waiting.
   *
   * @param others null on a single node
   * @param examined completes when a transaction that is in doubt here may have been resolved
   */
  public Map<TopicPartition, CompletableFuture<Void>> writeAll(
      Collection<TopicPartition> partitions,
      EndTransactionMarker marker,
      OtherBrokers others,
      Function<TopicPartition, CompletableFuture<Void>> examined) {
    Map<TopicPartition, CompletableFuture<Void>> writes = new HashMap<>();
    if (others != null) {
      writes.putAll(others.write(partitions.stream().filter(others::lead).toList(), marker));
    }
    for (TopicPartition partition : partitions) {
      if (!writes.containsKey(partition)) {
        CompletableFuture<Void> doubt = examined.apply(partition);
        writes.put(
            partition,
            doubt.isDone() // Only the future of a write can cancel its wait for the commit.
                ? write(partition, marker, false)
                : doubt.thenCompose(done -> write(partition, marker, false)));
      }
    }
    return writes;
  }

  /**
   * Writes a marker on this broker and completes when it is below the high watermark. Never throws.
   *
   * <p>Fails with UnknownTopicOrPartitionException if the partition does not exist, and with
   * InvalidProducerEpochException or TransactionCoordinatorFencedException if it has seen a newer
   * epoch. Any other failure may be retried.
   *
   * @param resolves whether the marker may end a transaction that is in doubt. A coordinator's
   *     marker may not, because it may be that of a later transaction.
   */
  public CompletableFuture<Void> write(
      TopicPartition name, EndTransactionMarker marker, boolean resolves) {
    try {
      return dispatch(name, marker, resolves);
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /**
   * Like {@link #write}, for another broker's coordinator, which cannot check this broker's limit
   * of producer states. Far beyond that limit, a marker that would create a state has to be
   * retried. Its producer has no records here, so no consumer waits for it.
   */
  public CompletableFuture<Void> writeForOther(
      TopicPartition name, EndTransactionMarker marker, boolean resolves) {
    Limit states = topics.limits().producerStates();
    boolean mustWait =
        states.isOverrun()
            && find(name)
                .filter(Partition::isLocal)
                .filter(partition -> partition.activeProducer(marker.producerId()).isEmpty())
                .isPresent();
    if (mustWait) {
      String what = "a marker of producer " + marker.producerId() + " for " + name;
      return CompletableFuture.failedFuture(new TimeoutException(states.reject(what)));
    }
    return write(name, marker, resolves);
  }

  private Optional<Partition> find(TopicPartition name) {
    return topics.find(name.topic()).flatMap(topic -> topic.partition(name.partition()));
  }

  private CompletableFuture<Void> dispatch(
      TopicPartition name, EndTransactionMarker marker, boolean resolves) {
    Optional<Partition> partition = find(name);
    if (partition.isEmpty()) {
      return CompletableFuture.failedFuture(
          new UnknownTopicOrPartitionException("Partition " + name + " does not exist."));
    }
    partition.get().requireMinIsr();
    Optional<ActiveProducer> producer = partition.get().activeProducer(marker.producerId());
    if (!resolves && producer.filter(ActiveProducer::mayHaveEnded).isPresent()) {
      throw Errors.NOT_ENOUGH_REPLICAS.exception(
          "The producer's open transaction in " + name + " is in doubt.");
    }
    return name.topic().equals(Topic.GROUP_METADATA_TOPIC_NAME)
        ? offsets.apply(name, marker)
        : append(partition.get(), marker);
  }

  private static CompletableFuture<Void> append(Partition partition, EndTransactionMarker marker) {
    try {
      return partition.awaitCommit(partition.appendMarker(marker).lastOffset());
    } catch (FencedLogException e) {
      return CompletableFuture.failedFuture(new NotLeaderOrFollowerException(e.getMessage(), e));
    } catch (ProducerStateException rejected) {
      return CompletableFuture.failedFuture(TransactionErrors.of(rejected));
    } catch (IOException | LogClosedException e) {
      return CompletableFuture.failedFuture(new KafkaStorageException(e.getMessage(), e));
    }
  }
}
