package io.tidelog.coordinator.share;

import io.tidelog.replica.Partition;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ReadShareGroupStateResponseData;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * What the leader of a share partition needs from the rest of the cluster. No method blocks, and a
 * future may complete on any thread.
 */
public interface ShareServices {

  /** A topic that may take dead letters. */
  record DeadLetterTopic(String name, int partitions, int maxMessageBytes) {}

  /**
   * Drops the stored state of offsets that the leader's log has lost since. Call it before the
   * first {@link #readState} of a leader epoch. It retries like that method.
   */
  CompletableFuture<Errors> dropTruncatedState(String group, Uuid topicId, Partition leader);

  /**
   * Reads the stored state, and fences the writes of earlier leader epochs. The future never fails:
   * an error is in the result, after about 30 s of retries if it is a retriable one.
   */
  CompletableFuture<ReadShareGroupStateResponseData.PartitionResult> readState(
      String group, Uuid topicId, int partition, int leaderEpoch);

  /** Retries like {@link #readState}. After a retriable error the state may still be stored. */
  CompletableFuture<Errors> writeState(
      String group, Uuid topicId, WriteShareGroupStateRequestData.PartitionData state);

  /**
   * Checks that a topic may take dead letters, and creates it if the broker's settings allow. Fails
   * with one of Kafka's API exceptions, whose message says what to do.
   */
  CompletableFuture<DeadLetterTopic> deadLetterTopic(String name);

  /** Appends one batch with acks=all, wherever the leader is. One attempt of at most 30 s. */
  CompletableFuture<Void> appendDeadLetters(TopicPartition partition, MemoryRecords batch);

  /** Cheap enough for each fetch. */
  ShareGroupSettings settingsOf(String group);

  /** The value of group.share.max.share.sessions. */
  int maxSessions();

  /** Whether share.version is at least 1. */
  boolean isEnabled();
}
