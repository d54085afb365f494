package io.tidelog.console.pages;

import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.TopicPartition;

/** Some partitions of one topic. */
record TopicPartitions(String topic, List<Integer> partitions) {

  /** Groups partitions that are sorted by topic. */
  static List<TopicPartitions> of(List<TopicPartition> sorted) {
    List<TopicPartitions> topics = new ArrayList<>();
    for (TopicPartition partition : sorted) {
      if (topics.isEmpty() || !topics.get(topics.size() - 1).topic.equals(partition.topic())) {
        topics.add(new TopicPartitions(partition.topic(), new ArrayList<>()));
      }
      topics.get(topics.size() - 1).partitions.add(partition.partition());
    }
    return topics;
  }
}
