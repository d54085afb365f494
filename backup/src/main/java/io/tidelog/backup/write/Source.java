package io.tidelog.backup.write;

import io.tidelog.backup.format.ClientView;
import io.tidelog.backup.format.LogId;
import io.tidelog.backup.format.Point;
import io.tidelog.metadata.NodeIdentity;
import io.tidelog.objectstore.owner.Claim;
import io.tidelog.record.RecordBatch;
import io.tidelog.replica.Partition;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.heal.LogLosses;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;

/**
 * What is backed up: this node or its cluster, a stopped directory, or another cluster. For one
 * thread.
 */
interface Source {
  /**
   * A partition at a cut.
   *
   * @param end its high watermark
   * @param sizeBytes of the leader's local segments; see {@link Source#tellsSizes}
   * @param deleteRetentionMs -1 unless it is compacted
   * @param hasLoss whether it has lost offsets for good, and nobody has accepted that
   */
  record Log(
      LogId id,
      int leader,
      int leaderEpoch,
      long start,
      long end,
      long sizeBytes,
      long deleteRetentionMs,
      boolean hasLoss) {

    /** A partition without a leader that knows its high watermark, or with a stuck commit. */
    static Log offline(LogId id) {
      return new Log(id, -1, -1, 0, 0, 0, -1, false);
    }

    boolean isOffline() {
      return leader < 0;
    }

    static Log of(LogId id, int leader, Partition partition) {
      LogView view = partition.offsets();
      LogSettings settings = partition.settings();
      return new Log(
          id,
          leader,
          partition.leaderEpoch(),
          view.start(),
          view.highWatermark(),
          view.sizeBytes(),
          settings.compacts() ? settings.compaction().deleteRetentionMs() : -1,
          !LogLosses.of(partition.log()).damage().isEmpty()
              || LogHealing.of(partition.log()).ranges().stream()
                  .anyMatch(range -> partition.isLostEverywhere(range.start())));
    }

    boolean isCompacted() {
      return deleteRetentionMs >= 0;
    }

    Log startingAt(long offset) {
      return new Log(id, leader, leaderEpoch, offset, end, sizeBytes, deleteRetentionMs, hasLoss);
    }
  }

  /** A consistent state of all partitions. */
  record Cut(MetadataImage image, List<Log> logs) {}

  NodeIdentity node();

  MetadataImage image();

  Point.Kind kind();

  /** Whether a new point unlists old ones. */
  default boolean thinsPoints() {
    return kind() == Point.Kind.RUNNING_NODE;
  }

  /** Whether {@link Log#sizeBytes} is known. */
  default boolean tellsSizes() {
    return kind() != Point.Kind.CLIENT;
  }

  /** Whether a table may lag instead of being copied again at once. */
  default boolean pausesRecopies() {
    return kind() != Point.Kind.CLIENT;
  }

  /**
   * Whether the offsets from one up to a batch may be some that no read ever returns. Redpanda
   * hides one before each transaction.
   */
  default boolean mayHide(long from, RecordBatch next) {
    return false;
  }

  /** A copy that an earlier point began has passed offsets that were taken for hidden ones. */
  default void tookForHidden(LogId id) {}

  /** A copy of this size is dropped, and its log is about to be read from its start. */
  default void copiesAgain(LogId id, long bytes) {}

  /** Whether a gap may be compaction, under configs that nobody has watched. */
  default boolean mayHaveCompacted(Log log) {
    // After a loss, the gap may be that loss, and the copy is better than the log.
    return kind() == Point.Kind.CLIENT || (log.isCompacted() && !log.hasLoss());
  }

  /** Two points have the same owner if they share one of these. */
  default Set<String> ownerIds() {
    return Claim.directoriesOf(node(), image());
  }

  /** Without one, only its batches show that a topic was deleted and created again. */
  default boolean hasTopicId(LogId id) {
    return true;
  }

  /** Gets the store's newest point, and throws if this source must not continue it. */
  default void continueFrom(Point point) {}

  /** The next point may have these batches, although this process has not read them. */
  default void adoptBatchesOf(Point point) {}

  /** Gets the offset at which each log of the last cut will probably be read first. */
  default void expectReads(Map<LogId, Long> firstOffsets) {}

  /** Throws if what was read may not belong to the last cut. */
  default void confirmCut() throws IOException {}

  /** Present if the source is read as a client. */
  default Optional<ClientView> view() {
    return Optional.empty();
  }

  Cut cut() throws IOException;

  /**
   * Reads at least one committed batch, in the leader epoch of the cut. The result is valid until
   * the next call.
   */
  ByteBuffer read(Log log, long offset, int maxBytes) throws IOException;

  static List<LogId> logsOf(MetadataImage image) {
    return image.topics().topicsById().values().stream()
        .filter(topic -> BackupAgent.copies(topic.name()))
        .sorted(Comparator.comparing(TopicImage::name))
        .flatMap(topic ->
            topic.partitions().keySet().stream()
                .sorted()
                .map(index -> new LogId(topic.name(), topic.id(), index)))
        .toList();
  }

  /** The time on which pauses are measured. Only the backup of a running node pauses. */
  default long elapsedMs(InstantSource wallClock) {
    return wallClock.millis();
  }
}
