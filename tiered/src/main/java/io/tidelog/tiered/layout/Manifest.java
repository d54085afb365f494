package io.tidelog.tiered.layout;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tidelog.objectstore.DamagedObjectException;
import java.io.CharConversionException;
import java.io.IOException;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager.IndexType;

/**
 * A segment's {@code .rsm-manifest}: JSON that describes its other two objects.
 *
 * <pre>
 * field                             meaning
 * version                           "1"
 * chunkIndex                        the segment's size, and those of its compressed chunks
 * segmentIndexes                    position and size of each index in the .indexes object
 * compression                       whether each chunk of the .log object is a zstd frame
 * encryption                        not supported
 * remoteLogSegmentMetadata          ids, offsets, times and leader epochs
 * remoteLogSegmentMetadata.crc32c   Tidelog's checksums of the segment and of each index
 * </pre>
 *
 * Aiven's plugin rejects unknown fields everywhere but in {@code remoteLogSegmentMetadata}.
 */
public final class Manifest {
  static final int MAX_BYTES = 4 << 20;

  /** Aiven's plugin downloads and caches a segment in chunks of this size. */
  private static final int CHUNK_BYTES = 4 << 20;

  private static final ObjectMapper JSON = new ObjectMapper();

  /** Where an index is in the {@code .indexes} object. */
  record Index(long position, long sizeBytes, OptionalLong crc) {}

  private final RemoteLogSegmentMetadata segment;
  private final Map<IndexType, Index> indexes = new EnumMap<>(IndexType.class);
  private final Optional<ZstdChunks> chunks;
  private final OptionalLong logCrc;

  private Manifest(JsonNode root) {
    JsonNode metadata = root.required("remoteLogSegmentMetadata");
    JsonNode crcs = metadata.path("crc32c");
    for (IndexType type : IndexType.values()) {
      JsonNode index = root.required("segmentIndexes").required(nameOf(type));
      OptionalLong crc = crc(crcs, nameOf(type));
      // Without its transaction index, a segment would expose aborted records.
      if (type != IndexType.TRANSACTION || !index.isNull() || crc.isPresent()) {
        indexes.put(type, new Index(size(index, "position"), size(index, "size"), crc));
      }
    }
    JsonNode chunkIndex = root.required("chunkIndex");
    int logBytes = size(chunkIndex, "originalFileSize");
    this.logCrc = crc(crcs, "log");
    this.chunks =
        root.required("compression").booleanValue()
            ? Optional.of(
                new ZstdChunks(
                    logBytes,
                    size(chunkIndex, "originalChunkSize"),
                    chunkIndex.required("transformedChunks").asText()))
            : Optional.empty();
    JsonNode partition = metadata.requiredAt("/remoteLogSegmentId/topicIdPartition");
    Map<Integer, Long> epochs = new TreeMap<>();
    JsonNode starts = metadata.required("segmentLeaderEpochs");
    starts.fieldNames().forEachRemaining(e -> epochs.put(Integer.valueOf(e), number(starts, e)));
    this.segment =
        new RemoteLogSegmentMetadata(
            new RemoteLogSegmentId(
                new TopicIdPartition(
                    Uuid.fromString(partition.required("topicId").asText()),
                    size(partition.required("topicPartition"), "partition"),
                    partition.requiredAt("/topicPartition/topic").asText()),
                Uuid.fromString(metadata.requiredAt("/remoteLogSegmentId/id").asText())),
            number(metadata, "startOffset"),
            number(metadata, "endOffset"),
            number(metadata, "maxTimestampMs"),
            (int) number(metadata, "brokerId"),
            number(metadata, "eventTimestampMs"),
            logBytes,
            epochs,
            index(IndexType.TRANSACTION).map(Index::sizeBytes).orElse(0L) == 0);
  }

  /**
   * @param name the object's full name, for errors
   */
  static Manifest parse(String name, byte[] json) throws IOException {
    try {
      JsonNode root = JSON.readTree(json);
      if (!root.required("version").asText().equals("1")) {
        throw new IllegalArgumentException("its version is not 1");
      }
      if (root.hasNonNull("encryption")) {
        throw new IOException(name + " describes an encrypted segment, which is not supported");
      }
      return new Manifest(root);
    } catch (JsonProcessingException | CharConversionException e) {
      throw new DamagedObjectException(name + " is corrupt: it is not JSON", e);
    } catch (RuntimeException e) {
      throw new DamagedObjectException(name + " is corrupt: " + e.getMessage(), e);
    }
  }

  static byte[] format(RemoteLogSegmentMetadata segment, long logCrc, Map<IndexType, Index> indexes)
      throws IOException {
    int logBytes = segment.segmentSizeInBytes();
    ObjectNode root = JSON.createObjectNode().put("version", "1");
    root.putObject("chunkIndex")
        .put("type", "fixed")
        .put("originalChunkSize", CHUNK_BYTES)
        .put("originalFileSize", logBytes)
        .put("transformedChunkSize", CHUNK_BYTES)
        .put("finalTransformedChunkSize", (logBytes - 1) % CHUNK_BYTES + 1);
    ObjectNode positions = root.putObject("segmentIndexes");
    ObjectNode crcs = JSON.createObjectNode().put("log", logCrc);
    indexes.forEach((type, index) -> {
      positions
          .putObject(nameOf(type))
          .put("position", index.position())
          .put("size", index.sizeBytes());
      crcs.put(nameOf(type), index.crc().orElseThrow());
    });
    positions.putIfAbsent(nameOf(IndexType.TRANSACTION), JSON.nullNode());
    ObjectNode metadata = root.put("compression", false).putObject("remoteLogSegmentMetadata");
    ObjectNode id = metadata.putObject("remoteLogSegmentId");
    TopicIdPartition partition = segment.topicIdPartition();
    id.putObject("topicIdPartition")
        .put("topicId", partition.topicId().toString())
        .putObject("topicPartition")
        .put("topic", partition.topic())
        .put("partition", partition.partition());
    id.put("id", segment.remoteLogSegmentId().id().toString());
    ObjectNode epochs =
        metadata
            .put("startOffset", segment.startOffset())
            .put("endOffset", segment.endOffset())
            .put("maxTimestampMs", segment.maxTimestampMs())
            .put("brokerId", segment.brokerId())
            .put("eventTimestampMs", segment.eventTimestampMs())
            .putObject("segmentLeaderEpochs");
    segment.segmentLeaderEpochs().forEach((epoch, start) -> epochs.put(epoch.toString(), start));
    metadata.set("crc32c", crcs);
    return JSON.writeValueAsBytes(root);
  }

  private static String nameOf(IndexType type) {
    return switch (type) {
      case OFFSET -> "offset";
      case TIMESTAMP -> "timestamp";
      case PRODUCER_SNAPSHOT -> "producerSnapshot";
      case LEADER_EPOCH -> "leaderEpoch";
      case TRANSACTION -> "transaction";
    };
  }

  private static long number(JsonNode parent, String field) {
    JsonNode value = parent.path(field);
    if (!value.isIntegralNumber() || !value.canConvertToLong()) {
      throw new IllegalArgumentException("the field " + field + " is not a number");
    }
    return value.longValue();
  }

  private static int size(JsonNode parent, String field) {
    long value = number(parent, field);
    if (value < 0 || value > Integer.MAX_VALUE) {
      throw new IllegalArgumentException("the field " + field + " is " + value);
    }
    return (int) value;
  }

  private static OptionalLong crc(JsonNode crcs, String field) {
    return crcs.has(field) ? OptionalLong.of(number(crcs, field)) : OptionalLong.empty();
  }

  /** The segment as it was announced. A manifest does not prove that its upload was confirmed. */
  public RemoteLogSegmentMetadata segment() {
    return segment;
  }

  /** The size of the segment. */
  public long logBytes() {
    return segment.segmentSizeInBytes();
  }

  /** The size of the {@code .log} object. */
  public long storedLogBytes() {
    return chunks.map(ZstdChunks::storedBytes).orElse(logBytes());
  }

  /** The least size of the {@code .indexes} object. */
  public long indexesBytes() {
    return indexes.values().stream().mapToLong(i -> i.position() + i.sizeBytes()).max().orElse(0);
  }

  public boolean isCompressed() {
    return chunks.isPresent();
  }

  /** The CRC-32C of the whole segment; empty if another plugin uploaded it. */
  public OptionalLong logCrc() {
    return logCrc;
  }

  Optional<Index> index(IndexType type) {
    return Optional.ofNullable(indexes.get(type));
  }

  Optional<ZstdChunks> chunks() {
    return chunks;
  }
}
