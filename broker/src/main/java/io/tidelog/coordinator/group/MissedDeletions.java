package io.tidelog.coordinator.group;

import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metadata.RemoveTopicRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.Deserializer;
import org.apache.kafka.coordinator.group.GroupCoordinatorRecordSerde;
import org.apache.kafka.coordinator.group.generated.OffsetCommitKey;
import org.apache.kafka.coordinator.group.generated.OffsetCommitValue;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;

/**
 * Reads the records of groups, and notes of which topics they hold offsets: a broker that ends
 * right after it has deleted a topic leaves these behind.
 */
final class MissedDeletions implements Deserializer<CoordinatorRecord> {
  private final GroupCoordinatorRecordSerde records = new GroupCoordinatorRecordSerde();
  private final Map<Uuid, String> names = new ConcurrentHashMap<>();

  /**
   * Left alone: offsets without an id go with any topic of their name, and may be a later one's.
   */
  private final Set<String> withoutId = ConcurrentHashMap.newKeySet();

  @Override
  public CoordinatorRecord deserialize(ByteBuffer key, ByteBuffer value) {
    CoordinatorRecord record = records.deserialize(key, value);
    if (record.key() instanceof OffsetCommitKey of
        && record.value() != null
        && record.value().message() instanceof OffsetCommitValue commit) {
      if (commit.topicId().equals(Uuid.ZERO_UUID)) {
        withoutId.add(of.topic());
      } else {
        names.put(commit.topicId(), of.topic());
      }
    }
    return record;
  }

  /** The deletion of the topics that were read of and are not in this image, if there are any. */
  Optional<MetadataDelta> before(MetadataImage image) {
    MetadataDelta creation = new MetadataDelta.Builder().setImage(MetadataImage.EMPTY).build();
    names.forEach(
        (id, name) -> {
          if (image.topics().getTopic(id) == null && !withoutId.contains(name)) {
            creation.replay(new TopicRecord().setTopicId(id).setName(name));
          }
        });
    MetadataImage gone = creation.apply(image.provenance());
    MetadataDelta deletion = new MetadataDelta.Builder().setImage(gone).build();
    for (Uuid id : gone.topics().topicsById().keySet()) {
      deletion.replay(new RemoveTopicRecord().setTopicId(id));
    }
    return Optional.of(deletion).filter(MetadataFeed::deletesTopics);
  }
}
