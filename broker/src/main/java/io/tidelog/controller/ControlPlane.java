package io.tidelog.controller;

import io.tidelog.storage.ids.TopicPartition;
import java.io.Closeable;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;

/**
 * What a broker asks of the controller on its own behalf. {@link Controller} is the control plane
 * of a single node, and {@link ClusterControl} that of a node of a cluster. Thread-safe.
 */
public interface ControlPlane extends Closeable {
  /** Creates topics. The future completes when this broker's metadata shows them. */
  CompletableFuture<List<Outcome<CreatedTopic>>> createTopics(
      List<NewTopic> topics, Controller.Mode mode);

  /** Whether a change would have to wait, so that a response should not wait for it. */
  boolean isBusy();

  /**
   * Adds a number to the leader epoch of every partition, and keeps the leaders. The future
   * completes when that is durable.
   */
  CompletableFuture<Void> raiseLeaderEpochs(int by);

  /** This broker's supply of producer ids. */
  ProducerIds producerIds();

  /** A producer id that was never used. */
  default CompletableFuture<Long> nextProducerId() {
    return producerIds().next();
  }

  /**
   * Records the data directory of a local partition.
   *
   * @param directoryOf called as late as possible, so that the last of several moves wins
   */
  CompletableFuture<Void> assignDirectory(
      TopicPartition partition, Function<TopicPartition, Optional<Uuid>> directoryOf);

  /** Passes the dynamic configs that this broker would have to a check that may reject them. */
  void checkBrokerConfigsWith(Consumer<Map<String, String>> check);

  /** Stops publishing metadata and rejects new requests. */
  @Override
  void close();
}
