package io.tidelog.replication;

import io.tidelog.storage.log.PartitionLog;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.message.AlterPartitionResponseData;

/** What a {@link Leader} needs from its broker. No method may block. */
public interface LeaderHost {

  /** The time in milliseconds from any origin; it should not follow steps of the wall clock. */
  long nowMs();

  /** Whether this node's disk may have kept it from hearing of an election. */
  default boolean isMetadataStalled() {
    return false;
  }

  /** Whether this broker is in its controlled shutdown. */
  default boolean isShuttingDown() {
    return false;
  }

  /** replica.lag.time.max.ms. */
  long maxLagMs();

  /** A broker's epoch in the current image; -1 if it is unknown, fenced or shutting down. */
  long eligibleEpoch(int brokerId);

  /** Whether the metadata has the directories of replicas, as it does from version 3.7 on. */
  boolean assignsDirectories();

  /** This broker's epoch. */
  long brokerEpoch();

  /** Sends a proposal to the controller. An error may follow an attempt that succeeded. */
  CompletableFuture<AlterPartitionResponseData.PartitionData> alterPartition(
      Uuid topicId, AlterPartitionRequestData.PartitionData proposal);

  /** Called after the controller has changed the ISR within a leader epoch. */
  default void isrChanged(PartitionLog log, int[] before, int[] after) {}
}
