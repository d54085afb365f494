package io.tidelog.tiered.layout;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;

/**
 * The keys of a segment's three objects.
 *
 * @param stem {@code <topic>-<topic id>/<partition>/<20-digit start offset>-<segment id>}
 */
public record SegmentKey(String stem) {
  private static final Pattern KEY =
      Pattern.compile(
          "([\\w.-]+)-([\\w-]{22})/(\\d{1,9})/(\\d{20})-([\\w-]{22})(\\.(?:log|indexes|rsm-manifest))");
  private static final int PREFIX_TAG = 1;
  private static final int STEM_TAG = 2;

  /**
   * What a key says about its object.
   *
   * @param suffix with its dot
   */
  public record Parsed(RemoteLogSegmentId id, long startOffset, String suffix) {}

  /** The start of the keys of a partition's objects. */
  public static String prefixOf(TopicIdPartition partition) {
    return partition.topic() + "-" + partition.topicId() + "/" + partition.partition() + "/";
  }

  /** The keys that belong to that of a {@code .log} object. */
  public static SegmentKey ofLog(String key) {
    return new SegmentKey(key.substring(0, key.length() - ".log".length()));
  }

  /** The keys under which a segment is uploaded. */
  public static SegmentKey of(RemoteLogSegmentMetadata segment) {
    return new SegmentKey(
        String.format(
            Locale.ROOT,
            "%s%020d-%s",
            prefixOf(segment.topicIdPartition()),
            segment.startOffset(),
            segment.remoteLogSegmentId().id()));
  }

  /**
   * Like {@link #of}, but follows the custom metadata of Aiven's plugin: tagged fields of Kafka's
   * protocol, of which two replace the prefix and the stem. Other custom metadata is ignored.
   */
  static SegmentKey in(String location, RemoteLogSegmentMetadata segment) {
    SegmentKey usual = of(segment);
    if (segment.customMetadata().isEmpty()) {
      return usual;
    }
    ByteBuffer fields = ByteBuffer.wrap(segment.customMetadata().get().value());
    String prefix = "";
    String stem = usual.stem;
    try {
      for (int left = varint(fields); left > 0; left--) {
        int tag = varint(fields);
        int sizeBytes = varint(fields);
        ByteBuffer field = fields.slice(fields.position(), sizeBytes);
        fields.position(fields.position() + sizeBytes);
        if (tag == PREFIX_TAG) {
          prefix = text(field);
        } else if (tag == STEM_TAG) {
          stem = text(field);
        }
      }
    } catch (BufferUnderflowException | IndexOutOfBoundsException otherFormat) {
      return usual;
    }
    // The plugin's prefix starts at the bucket, so the location usually includes it.
    String path = location.replaceFirst("^s3://[^/]*", "") + "/";
    return new SegmentKey(path.endsWith("/" + prefix) ? stem : prefix + stem);
  }

  private static int varint(ByteBuffer bytes) {
    int value = 0;
    for (int shift = 0; ; shift += 7) {
      byte next = bytes.get();
      value |= (next & 0x7f) << shift;
      if (next >= 0) {
        return value;
      }
    }
  }

  private static String text(ByteBuffer field) {
    int sizeBytes = varint(field) - 1;
    return StandardCharsets.UTF_8.decode(field.slice(field.position(), sizeBytes)).toString();
  }

  /** Returns empty if the key is not that of a segment's object. */
  public static Optional<Parsed> parse(String key) {
    Matcher parts = KEY.matcher(key);
    if (!parts.matches()) {
      return Optional.empty();
    }
    try {
      TopicIdPartition partition =
          new TopicIdPartition(
              Uuid.fromString(parts.group(2)), Integer.parseInt(parts.group(3)), parts.group(1));
      RemoteLogSegmentId id = new RemoteLogSegmentId(partition, Uuid.fromString(parts.group(5)));
      return Optional.of(new Parsed(id, Long.parseLong(parts.group(4)), parts.group(6)));
    } catch (IllegalArgumentException outOfRange) {
      return Optional.empty();
    }
  }

  public String log() {
    return stem + ".log";
  }

  public String indexes() {
    return stem + ".indexes";
  }

  public String manifest() {
    return stem + ".rsm-manifest";
  }
}
