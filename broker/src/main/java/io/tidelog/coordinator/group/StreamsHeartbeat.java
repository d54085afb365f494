package io.tidelog.coordinator.group;

import io.tidelog.controller.NewTopic;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.coordinator.group.streams.StreamsGroupHeartbeatResult;

/**
 * The result of a streams group heartbeat.
 *
 * @param answer the response for the member
 * @param missing the group's internal topics that must be created
 */
public record StreamsHeartbeat(StreamsGroupHeartbeatResponseData answer, List<NewTopic> missing) {

  static StreamsHeartbeat of(StreamsGroupHeartbeatResult result) {
    return new StreamsHeartbeat(
        result.data(),
        result.creatableTopics().values().stream().map(StreamsHeartbeat::request).toList());
  }

  private static NewTopic request(CreatableTopic topic) {
    Map<String, String> configs = new HashMap<>();
    topic.configs().forEach(config -> configs.put(config.name(), config.value()));
    return new NewTopic(
        topic.name(), topic.numPartitions(), topic.replicationFactor(), List.of(), configs);
  }
}
