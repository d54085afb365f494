package io.tidelog.coordinator.share;

import io.tidelog.config.Printable;
import io.tidelog.storage.limit.Limit;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.message.InitializeShareGroupStateRequestData;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.coordinator.share.generated.ShareSnapshotKey;

/**
 * Estimates the heap of Kafka's share coordinator from the records that it loads and writes, and
 * counts it as committed offsets. A snapshot replaces the state of its share partition, and an
 * update can add to it. Both keys are a type (2 bytes), then group, topic id and partition.
 * Thread-safe.
 */
final class StateLedger {
  private static final int SHARE_PARTITION_BYTES = 1 << 10;

  /** A range of offsets takes 20 bytes in a record, and about this many times that on the heap. */
  private static final int EXPANSION = 3;

  /** Updates up to this size are not counted: nearly all of them replace earlier ranges. */
  private static final int USUAL_UPDATE_BYTES = 256;

  private static final int USUAL_RANGES = 10;
  private static final short SNAPSHOT = new ShareSnapshotKey().apiKey();

  private final Limit memory;

  /** By key without its type. Guarded by this. */
  private final Map<ByteBuffer, Entry> entries = new HashMap<>();

  /**
   * @param partition of the state topic
   */
  private record Entry(int partition, long bytes) {}

  StateLedger(Limit memory) {
    this.memory = memory;
  }

  /** Counts a batch that was appended to a partition of the state topic. */
  void written(MemoryRecords records, int partition) {
    for (Record record : records.records()) {
      count(partition, record.key(), record.value());
    }
  }

  /**
   * Counts one valid record. The buffers' positions do not change.
   *
   * @param value null for a tombstone
   */
  void count(int partition, ByteBuffer key, ByteBuffer value) {
    boolean isSnapshot = key.getShort(key.position()) == SNAPSHOT;
    if (value != null && !isSnapshot && value.remaining() <= USUAL_UPDATE_BYTES) {
      return;
    }
    byte[] name = new byte[key.remaining() - Short.BYTES];
    key.get(key.position() + Short.BYTES, name);
    synchronized (this) {
      Entry old = entries.remove(ByteBuffer.wrap(name));
      long before = old == null ? 0 : old.bytes;
      long after = 0;
      if (value != null) {
        after =
            (isSnapshot ? emptyBytes(name.length) : before) + (long) EXPANSION * value.remaining();
        entries.put(ByteBuffer.wrap(name), new Entry(partition, after));
      }
      memory.add(after - before);
    }
  }

  private static long emptyBytes(int keyBytes) {
    return SHARE_PARTITION_BYTES + (long) EXPANSION * keyBytes;
  }

  /** Frees what a partition of the state topic has counted. */
  synchronized void unloaded(int partition) {
    for (var all = entries.values().iterator(); all.hasNext(); ) {
      Entry entry = all.next();
      if (entry.partition == partition) {
        memory.add(-entry.bytes);
        all.remove();
      }
    }
  }

  /**
   * A reset of existing share partitions always passes.
   *
   * @throws PolicyViolationException if the new ones do not fit
   */
  synchronized void check(InitializeShareGroupStateRequestData request) {
    long growth = 0;
    for (var topic : request.topics()) {
      for (var partition : topic.partitions()) {
        ShareSnapshotKey key =
            new ShareSnapshotKey()
                .setGroupId(request.groupId())
                .setTopicId(topic.topicId())
                .setPartition(partition.partition());
        ByteBuffer name = MessageUtil.toByteBufferAccessor(key, (short) 0).buffer();
        growth += entries.containsKey(name) ? 0 : emptyBytes(name.remaining());
        if (!memory.hasRoomFor(growth)) {
          throw rejection("new partitions", request.groupId());
        }
      }
    }
  }

  /**
   * Acknowledgements go on when the limit is reached, because they are what frees the state.
   *
   * @throws PolicyViolationException for a write of many ranges, far beyond the limit
   */
  void check(WriteShareGroupStateRequestData request) {
    if (memory.isOverrun()
        && request.topics().stream()
            .flatMap(topic -> topic.partitions().stream())
            .anyMatch(partition -> partition.stateBatches().size() > USUAL_RANGES)) {
      throw rejection("more state", request.groupId());
    }
  }

  private PolicyViolationException rejection(String what, String group) {
    return new PolicyViolationException(
        memory.reject(what + " of share group \"" + Printable.of(group) + "\""));
  }
}
