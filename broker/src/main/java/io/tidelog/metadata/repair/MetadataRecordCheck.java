package io.tidelog.metadata.repair;

import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.tools.verify.RecordCheck;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.metadata.MetadataRecordSerde;

/** Checks that a record of the metadata log decodes: its frame, type and message. */
public final class MetadataRecordCheck implements RecordCheck {

  /** The check for a topic; empty unless it is the metadata topic. */
  public static Optional<RecordCheck> of(String topic) {
    return topic.equals(TopicPartition.METADATA.topic())
        ? Optional.of(new MetadataRecordCheck())
        : Optional.empty();
  }

  @Override
  public Optional<String> problem(ByteBuffer key, ByteBuffer value) {
    if (value == null) {
      return Optional.of("it has no value");
    }
    try {
      MetadataRecordSerde.INSTANCE.read(new ByteBufferAccessor(value), value.remaining());
      return Optional.empty();
    } catch (RuntimeException malformed) {
      return Optional.of("its value is not a metadata record: " + malformed.getMessage());
    }
  }
}
