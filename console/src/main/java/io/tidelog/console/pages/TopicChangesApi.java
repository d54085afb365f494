package io.tidelog.console.pages;

import io.tidelog.console.backend.Changes;
import io.tidelog.console.backend.Clusters;
import io.tidelog.http.Call;
import io.tidelog.http.HttpException;
import io.tidelog.http.Reply;
import io.tidelog.http.Routes;
import io.tidelog.security.acl.Permission;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.common.internals.Topic;

/** Creates, changes and deletes topics. */
final class TopicChangesApi {
  private final Clusters clusters;

  record NewTopic(String name, Integer partitions, Map<String, String> configs) {}

  record PartitionCount(Integer count) {}

  record ConfigChange(Map<String, String> configs) {}

  TopicChangesApi(Clusters clusters) {
    this.clusters = clusters;
  }

  void register(Routes routes) {
    routes
        .write("POST", "/api/topics", "Creates a topic.", this::create)
        .needs(Permission.CREATE_TOPIC)
        .example("/api/topics", "{\"name\": \"invoices\", \"partitions\": 3}");
    routes
        .write(
            "DELETE", "/api/topics/{topic}", "Deletes a topic and all its records.", this::delete)
        .needs(Permission.DELETE_TOPIC)
        .example("/api/topics/orders");
    routes
        .write(
            "POST",
            "/api/topics/{topic}/partitions",
            "Raises a topic's partition count.",
            this::addPartitions)
        .needs(Permission.ALTER_TOPIC)
        .example("/api/topics/orders/partitions", "{\"count\": 6}");
    routes
        .write(
            "PATCH",
            "/api/topics/{topic}/configs",
            "Sets or removes configs of a topic.",
            this::alterConfigs)
        .needs(Permission.ALTER_TOPIC_CONFIGS)
        .example("/api/topics/orders/configs", "{\"configs\": {\"retention.ms\": \"86400000\"}}");
  }

  private Changes changes(Call call) {
    return clusters.changesBy(call.user());
  }

  private Reply create(Call call) {
    NewTopic topic = call.body(NewTopic.class);
    String name = notInternal(required("name", topic.name()), "create");
    if (topic.partitions() != null && topic.partitions() < 1) {
      throw HttpException.badRequest("Invalid value for partitions: expected 1 or more.");
    }
    changes(call)
        .createTopic(
            name,
            Objects.requireNonNullElse(topic.partitions(), -1),
            Objects.requireNonNullElse(topic.configs(), Map.of()));
    return Reply.json(201, Map.of("name", name));
  }

  private Object delete(Call call) {
    changes(call).deleteTopic(notInternal(call.path("topic"), "delete"));
    return null;
  }

  private Object addPartitions(Call call) {
    int count = required("count", call.body(PartitionCount.class).count());
    changes(call).addPartitions(notInternal(call.path("topic"), "add partitions to"), count);
    return null;
  }

  /** Kafka allows these changes, but they lose committed offsets or transactions. */
  private static String notInternal(String topic, String verb) {
    if (Topic.isInternal(topic)) {
      throw HttpException.badRequest(
          "The console does not %s the internal topic %s.".formatted(verb, topic));
    }
    return topic;
  }

  private Object alterConfigs(Call call) {
    changes(call)
        .alterTopicConfigs(
            call.path("topic"), required("configs", call.body(ConfigChange.class).configs()));
    return null;
  }

  static <T> T required(String field, T value) {
    if (value == null) {
      throw HttpException.badRequest("The field " + field + " is required.");
    }
    return value;
  }
}
