package io.tidelog.replication;

import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;

/**
 * A place that may have the lost batches of one partition. It only supplies bytes: the restore
 * decides whether a batch is proven to be the lost one. Its {@code toString} names it in the log.
 */
public interface RestoreSource {
  /** Identifies it among the sources of a round. A replica has the id of its broker. */
  int id();

  /**
   * Completes on a thread that may wait for the disk, and with null if there is no response.
   *
   * @param wantsMarkers whether a source that lacks the offset too sends what it knows of the
   *     transactions that ended there
   */
  CompletableFuture<PartitionData> fetch(long offset, boolean wantsMarkers);
}
