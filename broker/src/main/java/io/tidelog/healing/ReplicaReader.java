package io.tidelog.healing;

import io.tidelog.storage.heal.SourceId;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;

/**
 * Reads the other replicas of one partition, whatever their role, up to their log end offset. The
 * futures complete on a thread that may wait for the disk, and with null if there is no response.
 */
public interface ReplicaReader {
  /**
   * Every log has diverged at this offset. So a replica responds to a fetch there with the end of
   * the last fetched epoch, and a leader does not count that fetch as progress.
   */
  long BEYOND_ANY_LOG = Long.MAX_VALUE;

  /** See {@link RestoreSource#fetch}. */
  CompletableFuture<PartitionData> fetch(int replicaId, long offset, boolean wantsMarkers);

  /** Gets the replica's last leader epoch up to the given one as the diverging epoch. */
  CompletableFuture<PartitionData> endOfEpoch(int replicaId, int leaderEpoch);

  /** One replica as a source of lost batches. */
  default RestoreSource of(int replicaId) {
    return new RestoreSource() {
      @Override
      public SourceId id() {
        return new SourceId.Replica(replicaId);
      }

      @Override
      public CompletableFuture<PartitionData> fetch(long offset, boolean wantsMarkers) {
        return ReplicaReader.this.fetch(replicaId, offset, wantsMarkers);
      }

      @Override
      public String toString() {
        return "broker " + replicaId;
      }
    };
  }
}
