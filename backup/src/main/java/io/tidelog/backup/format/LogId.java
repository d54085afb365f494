package io.tidelog.backup.format;

import io.tidelog.storage.ids.TopicPartition;
import org.apache.kafka.common.Uuid;

/** A partition. One that is deleted and created again is another. */
public record LogId(String topic, Uuid topicId, int index) {
  public TopicPartition partition() {
    return new TopicPartition(topic, index);
  }

  @Override
  public String toString() {
    return topic + "-" + index;
  }
}
