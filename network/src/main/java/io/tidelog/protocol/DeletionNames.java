package io.tidelog.protocol;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.requests.DeleteTopicsRequest;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The names in a DeleteTopics response for topics that were given by id and are not found. Kafka's
 * classes index the results by name, so many results without one take cubic time, here and in the
 * client. In a large request they get the text of their id instead.
 */
@NullMarked
public final class DeletionNames {
  private DeletionNames() {}

  public static @Nullable String of(
      DeleteTopicsRequestData request, @Nullable String name, Uuid id) {
    return name == null && request.topics().size() > KeyCollisions.FEW_KEYS ? id.toString() : name;
  }

  /** A copy with those names, from which to build an error response. */
  static DeleteTopicsRequest addTo(DeleteTopicsRequest request) {
    DeleteTopicsRequestData named = request.data().duplicate();
    named.topics().forEach(topic -> topic.setName(of(named, topic.name(), topic.topicId())));
    return new DeleteTopicsRequest.Builder(named).build(request.version());
  }
}
