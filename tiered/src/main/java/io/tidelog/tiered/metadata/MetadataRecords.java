package io.tidelog.tiered.metadata;

import io.tidelog.config.TierSettings;
import java.nio.ByteBuffer;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.log.remote.metadata.storage.RemoteLogMetadataTopicPartitioner;
import org.apache.kafka.server.log.remote.metadata.storage.serialization.RemoteLogMetadataSerde;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadata;

/** The records of {@code __remote_log_metadata}: Kafka's values and Kafka's choice of partition. */
public final class MetadataRecords {
  public static final String TOPIC = TierSettings.METADATA_TOPIC;

  private static final RemoteLogMetadataSerde SERDE = new RemoteLogMetadataSerde();

  private MetadataRecords() {}

  /** The partition of the topic that describes this log. */
  public static int partitionOf(TopicIdPartition partition, int partitions) {
    return new RemoteLogMetadataTopicPartitioner(partitions).metadataPartition(partition);
  }

  public static byte[] encode(RemoteLogMetadata record) {
    return SERDE.serialize(record);
  }

  /** Throws a RuntimeException if the value is malformed. */
  public static RemoteLogMetadata decode(ByteBuffer value) {
    return SERDE.deserialize(Utils.toArray(value));
  }
}
