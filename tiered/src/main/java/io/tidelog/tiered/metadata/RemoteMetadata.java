package io.tidelog.tiered.metadata;

import io.tidelog.replica.CombinedNode;
import io.tidelog.storage.store.Surroundings;
import java.io.Closeable;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadata;

/**
 * Reads and writes {@code __remote_log_metadata}. Nothing is read at startup or in the background:
 * a partition of that topic is read when somebody asks about a log that it describes.
 *
 * <p>Thread-safe, and no method blocks. Futures complete on the metadata thread, so dependent
 * actions must be quick. An operation is retried for 30 seconds, and fails after {@link #close}.
 */
public interface RemoteMetadata extends Closeable {
  /** Does no I/O. */
  static RemoteMetadata open(CombinedNode node, Surroundings around) {
    return new TopicMetadata(node, around);
  }

  /** Applies all that was committed for this partition before the call. */
  CompletableFuture<RemoteSegments> catchUp(TopicIdPartition partition);

  /** The live view. Empty until a catch-up has succeeded: the segments are unknown, not absent. */
  Optional<RemoteSegments> segments(TopicIdPartition partition);

  /** Catches up with the whole topic. Returns the partitions with segments, even deleted ones. */
  CompletableFuture<List<RemoteSegments>> catchUpAll();

  /** Frees the heap of the deleted partitions that have no segments left. */
  void forgetEmpty(Predicate<RemoteSegments> isDeleted);

  /**
   * Appends a record, and creates the topic on first use. Completes when the record and all before
   * it are committed and applied. Fails with IllegalStateException if the segment's state did not
   * allow the change. After any other failure the record may still appear.
   */
  CompletableFuture<Void> write(RemoteLogMetadata record);

  /**
   * A sentence for each partition of the topic that cannot be read.
   *
   * @param withGaps also for those that have lost records
   */
  List<String> problems(boolean withGaps);

  /**
   * Creates the topic before the first upload, if its replication factor is set and that many
   * brokers run.
   */
  void createTopicIfPossible();

  @Override
  void close();
}
