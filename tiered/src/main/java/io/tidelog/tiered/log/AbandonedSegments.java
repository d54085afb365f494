package io.tidelog.tiered.log;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.objectstore.Content;
import io.tidelog.objectstore.DamagedObjectException;
import io.tidelog.objectstore.MissingObjectException;
import io.tidelog.objectstore.StoredObject;
import io.tidelog.replica.Partition;
import io.tidelog.replica.Topic;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.view.LogView;
import io.tidelog.tiered.layout.SegmentKey;
import io.tidelog.tiered.layout.StoreOwner;
import io.tidelog.tiered.layout.TidelogRemoteStorageManager;
import io.tidelog.tiered.metadata.RemoteSegments;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.metadata.Replicas;

/**
 * The segments that an original has uploaded since the copy that has taken its store over. Leader
 * epochs alone do not identify them: the copy may have written before it knew of the original, and
 * may lose its log before its first upload. Its invariants:
 *
 * <ol>
 *   <li>They are recorded before this broker uploads, and {@link Relisting} never lists them.
 *   <li>A segment is recorded only if the log needs nothing of it below its local start offset.
 * </ol>
 *
 * The object {@code _tidelog/abandoned/TOPIC-ID/PARTITION/segments} has one segment id on each
 * line.
 */
record AbandonedSegments(Services services, TidelogRemoteStorageManager manager) {
  private static final int MAX_BYTES = 64 << 20;

  private static String keyOf(TopicIdPartition partition) {
    return StoreOwner.PREFIX + "abandoned/" + SegmentKey.prefixOf(partition) + "segments";
  }

  Set<Uuid> of(TopicIdPartition partition) throws IOException {
    try (InputStream in = manager.store().get(keyOf(partition), 0, MAX_BYTES)) {
      return new String(in.readAllBytes(), UTF_8)
          .lines()
          .map(Uuid::fromString)
          .collect(Collectors.toSet());
    } catch (MissingObjectException none) {
      return Set.of();
    } catch (IllegalArgumentException e) {
      throw new DamagedObjectException(
          "%s/%s is corrupt. Put it back, or delete it and run `tidelog take-over` while the partition has its log."
              .formatted(manager.store().location(), keyOf(partition)),
          e);
    }
  }

  /**
   * Records those of the local replicas, and returns their last leader epochs. A topic that is not
   * tiered counts too, because a restore turns tiering off. Blocks.
   */
  Map<TopicIdPartition, Integer> record() throws IOException {
    Map<TopicIdPartition, Integer> epochs = new HashMap<>();
    for (Topic topic : services.cache.all()) {
      for (Partition partition : topic.localPartitions()) {
        if (!topic.isInternal() && !partition.isClosed()) {
          record(partition, epochs);
        }
      }
    }
    return epochs;
  }

  private void record(Partition partition, Map<TopicIdPartition, Integer> epochs)
      throws IOException {
    PartitionLog log = partition.log();
    TopicIdPartition id = Services.idOf(log);
    // In this order, because an upload is announced before its objects exist.
    List<StoredObject> objects = manager.store().listAll(SegmentKey.prefixOf(id));
    if (objects.isEmpty()) {
      return;
    }
    RemoteSegments listed = services.awaitList(services.catchUp(log));
    boolean isSettled =
        !log.isHeld()
            && !LogHealing.of(log).isEndUnknown()
            && Replicas.contains(partition.state().isr, services.nodeId());
    LogView view = log.view();
    Lineage lineage = new Lineage(log, listed.finished());
    Set<Uuid> before = of(id);
    Set<Uuid> abandoned = new TreeSet<>();
    for (StoredObject object : objects) {
      SegmentKey.Parsed key = SegmentKey.parse(object.key()).orElse(null);
      if (key == null || !key.suffix().equals(".log") || listed.find(key.id().id()).isPresent()) {
        continue;
      }
      if (!isSettled) {
        throw new IOException(
            "The take-over waits until this replica of " + log.topicPartition() + " is in sync");
      }
      boolean mayBeNeeded =
          lineage.coveredFrom(Math.max(view.start(), key.startOffset())) < view.localStart();
      if (!mayBeNeeded || before.contains(key.id().id())) {
        abandoned.add(key.id().id());
        try {
          epochs.merge(
              id,
              manager
                  .manifest(SegmentKey.ofLog(object.key()))
                  .segment()
                  .segmentLeaderEpochs()
                  .lastKey(),
              Math::max);
        } catch (DamagedObjectException unfinishedUpload) {
          // Nothing can read its records.
        }
      }
    }
    if (!abandoned.equals(before)) {
      String lines =
          abandoned.stream().map(segment -> segment + "\n").collect(Collectors.joining());
      manager.store().put(keyOf(id), Content.of(lines.getBytes(UTF_8)));
    }
  }
}
