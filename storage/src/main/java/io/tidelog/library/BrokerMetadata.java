package io.tidelog.library;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordCursor;
import io.tidelog.record.UnpackLimits;
import io.tidelog.record.compress.KafkaCodecs;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.scan.BatchWalk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * The little that the library reads of a broker's metadata log, without a Kafka jar. It uses only
 * the first fields of five records, which are the same in all their versions.
 *
 * @param brokers the ids of the registered brokers
 * @param topicConfigs the configs that are set, by topic
 * @param topicNames by topic id
 */
@NullMarked
record BrokerMetadata(
    Set<Integer> brokers,
    Map<String, Map<String, String>> topicConfigs,
    Map<UUID, String> topicNames) {
  private static final Pattern SNAPSHOT = Pattern.compile("0[0-8][0-9]{18}-[0-9]{10}\\.checkpoint");
  private static final int REGISTER_BROKER = 0;
  private static final int UNREGISTER_BROKER = 1;
  private static final int TOPIC = 2;
  private static final int CONFIG = 4;
  private static final int REMOVE_TOPIC = 9;
  private static final int TOPIC_RESOURCE = 2;

  /** Reads the newest snapshot and the segments after it. Damage is left to the broker. */
  static BrokerMetadata scan(Disk disk, Path dataDirectory) throws IOException {
    BrokerMetadata metadata = new BrokerMetadata(new HashSet<>(), new HashMap<>(), new HashMap<>());
    Path directory = dataDirectory.resolve(TopicPartition.METADATA.folderName());
    List<String> names = disk.isDirectory(directory) ? disk.list(directory) : List.of();
    Optional<String> snapshot =
        names.stream().filter(SNAPSHOT.asMatchPredicate()).max(Comparator.naturalOrder());
    long from = snapshot.map(name -> Long.parseLong(name, 0, name.indexOf('-'), 10)).orElse(0L);
    if (snapshot.isPresent()) {
      metadata.replay(disk, directory.resolve(snapshot.get()), 0);
    }
    var segments = SegmentFiles.baseOffsets(names, SegmentFiles.LOG);
    for (long base : segments.tailSet(Objects.requireNonNullElse(segments.floor(from), from))) {
      metadata.replay(disk, SegmentFiles.path(directory, base, SegmentFiles.LOG), from);
    }
    return metadata;
  }

  private void replay(Disk disk, Path path, long from) throws IOException {
    try (DiskFile file = disk.openReadOnly(path);
        KafkaCodecs codecs = KafkaCodecs.create()) {
      RecordCursor records = new RecordCursor(codecs);
      BatchWalk walk = BatchWalk.scan(file, 0, (int) Math.min(file.sizeBytes(), Integer.MAX_VALUE));
      while (walk.nextValid()) {
        if (!walk.batch().isControl() && walk.batch().lastOffset() >= from) {
          records.open(walk.wholeBatch(), UnpackLimits.DEFAULT);
          while (records.next()) {
            apply(records.value());
          }
        }
      }
    } catch (RuntimeException malformed) {
      throw new IOException(
          path + " has an invalid metadata record. Run tidelog verify.", malformed);
    }
  }

  private void apply(ByteBuffer record) {
    unsigned(record); // the version of the frame
    int type = unsigned(record);
    unsigned(record); // the version of the record
    if (type == REGISTER_BROKER) {
      brokers.add(record.getInt());
    } else if (type == UNREGISTER_BROKER) {
      brokers.remove(record.getInt());
    } else if (type == TOPIC) {
      String name = text(record).orElseThrow();
      topicNames.put(topicId(record), name);
    } else if (type == REMOVE_TOPIC) {
      topicConfigs.remove(topicNames.remove(topicId(record)));
    } else if (type == CONFIG && record.get() == TOPIC_RESOURCE) {
      Map<String, String> configs =
          topicConfigs.computeIfAbsent(text(record).orElseThrow(), topic -> new HashMap<>());
      String name = text(record).orElseThrow();
      text(record).ifPresentOrElse(value -> configs.put(name, value), () -> configs.remove(name));
    }
  }

  private static UUID topicId(ByteBuffer record) {
    return new UUID(record.getLong(), record.getLong());
  }

  private static Optional<String> text(ByteBuffer record) {
    int length = unsigned(record) - 1;
    if (length < 0) {
      return Optional.empty();
    }
    ByteBuffer bytes = record.slice(record.position(), length);
    record.position(record.position() + length);
    return Optional.of(StandardCharsets.UTF_8.decode(bytes).toString());
  }

  private static int unsigned(ByteBuffer record) {
    int value = 0;
    for (int shift = 0; ; shift += 7) {
      byte next = record.get();
      value |= (next & 0x7f) << shift;
      if (next >= 0) {
        return value;
      }
    }
  }
}
