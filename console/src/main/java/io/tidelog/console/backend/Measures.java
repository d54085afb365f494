package io.tidelog.console.backend;

import java.io.IOException;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;

/** The offsets and sizes of partitions, as far as they are known. */
public final class Measures {
  /** They are read in this order, so that no offset is below the one before it. */
  public enum Measure {
    START,
    STABLE,
    /** The high watermark. */
    END,
    /** The bytes of one replica. */
    SIZE;

    long of(PartitionData partition) throws IOException {
      return switch (this) {
        case START -> partition.startOffset();
        case STABLE -> partition.stableOffset();
        case END -> partition.endOffset();
        case SIZE -> partition.sizeBytes();
      };
    }
  }

  private final Map<Measure, Map<TopicPartition, Long>> values = new EnumMap<>(Measure.class);
  private final Map<TopicPartition, String> errors = new HashMap<>();

  Measures() {}

  /** Null if it is unknown. */
  public Long get(TopicPartition partition, Measure measure) {
    return all(measure).get(partition);
  }

  /** The end offset minus the start offset; null if it is unknown. */
  public Long offsets(TopicPartition partition) {
    Long start = get(partition, Measure.START);
    Long end = get(partition, Measure.END);
    return start == null || end == null ? null : Long.valueOf(end - start);
  }

  /** Why the files of a local partition cannot be read; null if they can. */
  public String error(TopicPartition partition) {
    return errors.get(partition);
  }

  Map<TopicPartition, Long> all(Measure measure) {
    return values.computeIfAbsent(measure, first -> new HashMap<>());
  }

  void read(TopicPartition name, PartitionData partition, Iterable<Measure> wanted) {
    try {
      for (Measure measure : wanted) {
        all(measure).put(name, measure.of(partition));
      }
    } catch (IOException unreadable) {
      values.values().forEach(known -> known.remove(name));
      errors.put(name, String.valueOf(unreadable.getMessage()));
    }
  }
}
