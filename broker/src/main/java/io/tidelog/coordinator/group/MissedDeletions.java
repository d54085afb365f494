package io.tidelog.coordinator.group;

import io.tidelog.coordinator.MetadataFeed;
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
 * Deserializes group records and notes which topics have committed offsets. A crash just after a
 * topic deletion leaves such offsets behind.
 */
final class MissedDeletions implements Deserializer<CoordinatorRecord> {
  private final GroupCoordinatorRecordSerde records = new GroupCoordinatorRecordSerde();
  private final Map<Uuid, String> names = new ConcurrentHashMap<>();

  /** Never deleted: offsets without a topic id may belong to a later topic of the same name. */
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

  /** A delta that deletes the noted topics that this image lacks; empty if there are none. */
  Optional<MetadataDelta> before(MetadataImage image) {
    MetadataDelta creation = new MetadataDelta.Builder().setImage(MetadataImage.EMPTY).build();
    names.forEach((id, name) -> {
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
