package io.tidelog.backup.format;

import io.tidelog.config.ServerConfigs;
import io.tidelog.metadata.MetadataCodec;
import io.tidelog.record.RecordBatch;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.DelegationTokenRecord;
import org.apache.kafka.common.metadata.RegisterBrokerRecord;
import org.apache.kafka.common.metadata.RegisterControllerRecord;
import org.apache.kafka.common.metadata.UserScramCredentialRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.writer.ImageWriterOptions;
import org.apache.kafka.image.writer.RecordListWriter;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/** The records of a metadata snapshot without the nodes, divided by whether they hold secrets. */
public record MetadataCopy(List<ApiMessageAndVersion> plain, List<ApiMessageAndVersion> secret) {
  private static final int RECORDS_PER_BATCH = 1024;

  public static MetadataCopy of(MetadataImage image) {
    RecordListWriter writer = new RecordListWriter();
    image.write(writer, new ImageWriterOptions.Builder(image).build());
    Map<Boolean, List<ApiMessageAndVersion>> parts =
        writer.records().stream()
            .filter(one ->
                !(one.message() instanceof RegisterBrokerRecord
                    || one.message() instanceof RegisterControllerRecord))
            .collect(Collectors.partitioningBy(one -> isSecret(one.message())));
    return new MetadataCopy(parts.get(false), parts.get(true));
  }

  /** Takes constant time if only the offset differs, because such images share their parts. */
  public static boolean isUnchanged(MetadataImage before, MetadataImage now) {
    return before.equals(
        new MetadataImage(
            before.provenance(),
            now.features(),
            now.cluster(),
            now.topics(),
            now.configs(),
            now.clientQuotas(),
            now.producerIds(),
            now.acls(),
            now.scram(),
            now.delegationTokens()));
  }

  /** A key store without its password would stop a startup, so they stay together. */
  private static boolean isSecret(ApiMessage record) {
    if (record instanceof ConfigRecord config) {
      return config.resourceType() == ConfigResource.Type.BROKER.id()
          && (ServerConfigs.isSensitive(config.name())
              || config.name().contains("ssl.")
              || config.name().contains("sasl."));
    }
    return record instanceof UserScramCredentialRecord || record instanceof DelegationTokenRecord;
  }

  /** As batches of the metadata log. */
  public static ByteBuffer encode(List<ApiMessageAndVersion> records) {
    MetadataCodec codec = new MetadataCodec();
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    for (int i = 0; i < records.size(); i += RECORDS_PER_BATCH) {
      RecordBatch batch =
          codec.encode(records.subList(i, Math.min(records.size(), i + RECORDS_PER_BATCH)), 0);
      batch.stampBaseOffset(i);
      byte[] bytes = new byte[batch.sizeBytes()];
      batch.buffer().get(batch.position(), bytes);
      out.writeBytes(bytes);
    }
    return ByteBuffer.wrap(out.toByteArray());
  }

  public static List<ApiMessageAndVersion> decode(ByteBuffer batches) throws IOException {
    MetadataCodec codec = new MetadataCodec();
    try {
      return Run.batchesOf(batches).stream()
          .flatMap(batch -> codec.decode(batch).stream())
          .toList();
    } catch (RuntimeException e) {
      throw new IOException(
          "The backup holds metadata that this version does not support: " + e.getMessage(), e);
    }
  }
}
