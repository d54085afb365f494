package io.tidelog.handler.common;

import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Topic;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * The result of looking up a topic for a client: the topic, or an error.
 *
 * @param topic null unless the error is NONE
 */
public record TopicLookup(Errors error, Topic topic) {
  /** A client without the permission does not learn whether the topic exists. */
  public static TopicLookup byName(MetadataCache cache, String name, Predicate<String> isAllowed) {
    if (!isAllowed.test(name)) {
      return new TopicLookup(Errors.TOPIC_AUTHORIZATION_FAILED, null);
    }
    Topic topic = cache.find(name).orElse(null);
    return new TopicLookup(topic == null ? Errors.UNKNOWN_TOPIC_OR_PARTITION : Errors.NONE, topic);
  }

  /** An unknown id has no name to authorize, so every client gets UNKNOWN_TOPIC_ID for it. */
  public static TopicLookup byId(MetadataCache cache, Uuid id, Predicate<String> isAllowed) {
    Topic topic = cache.find(id).orElse(null);
    if (topic == null) {
      return new TopicLookup(Errors.UNKNOWN_TOPIC_ID, null);
    }
    return isAllowed.test(topic.name())
        ? new TopicLookup(Errors.NONE, topic)
        : new TopicLookup(Errors.TOPIC_AUTHORIZATION_FAILED, null);
  }
}
