package io.tidelog.metadata;

import io.tidelog.storage.ids.TopicId;
import java.util.random.RandomGenerator;
import org.apache.kafka.common.Uuid;

/** Generates ids for topics, directories and clusters, and converts between Uuid and TopicId. */
public final class Ids {
  private Ids() {}

  /**
   * A random version 4 UUID, which cannot be one of Kafka's reserved ids. Its text never starts
   * with a dash, which would look like a command-line option.
   */
  public static Uuid next(RandomGenerator random) {
    while (true) {
      long high = (random.nextLong() & ~0xF000L) | 0x4000L;
      long low = (random.nextLong() >>> 2) | (0b10L << 62);
      Uuid id = new Uuid(high, low);
      if (!id.toString().startsWith("-")) {
        return id;
      }
    }
  }

  public static TopicId topicId(Uuid id) {
    return new TopicId(id.getMostSignificantBits(), id.getLeastSignificantBits());
  }

  public static Uuid uuid(TopicId id) {
    return new Uuid(id.high(), id.low());
  }
}
