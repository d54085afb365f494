package io.tidelog.cli.records;

import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.TimedProducer;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Configures the producer of produce.
 *
 * @param transactionalId null without a transaction
 * @param isLive whether the input may pause, so that a record must not wait long for the next
 */
@NullMarked
record ProducerSettings(
    BrokerOptions broker,
    String compression,
    String acks,
    @Nullable String transactionalId,
    boolean isLive) {
  private static final int OVERHEAD_BYTES = 64 << 10;
  private static final long BUFFER_BYTES = 48L << 20;
  private static final int KAFKAS_BATCH_BYTES = 16 << 10;
  private static final int MAX_BATCH_BYTES = 256 << 10;

  /** Each partition has an open batch, which takes its full size at once. */
  private static final int OPEN_BATCHES_BYTES = 4 << 20;

  boolean isIdempotent() {
    return acks.equals("all") || acks.equals("-1");
  }

  boolean isCompressed() {
    return !compression.equals("none");
  }

  /**
   * A batch must fit the topic, because only an idempotent producer splits a rejected one without
   * losing or reordering records. The size of a compressed batch is an estimate.
   */
  int batchBytes(TargetTopic topic) {
    int share = OPEN_BATCHES_BYTES / Math.max(1, topic.partitionCount());
    int most = isCompressed() && !isIdempotent() ? KAFKAS_BATCH_BYTES : MAX_BATCH_BYTES;
    return Math.min(
        Math.clamp(share, KAFKAS_BATCH_BYTES, most),
        topic.rules().maxBatchBytes().orElse(KAFKAS_BATCH_BYTES));
  }

  /** Asks for the partition count as a producer. */
  int partitionCount(String topic) {
    try (TimedProducer<byte[]> producer = open(KAFKAS_BATCH_BYTES)) {
      return producer.partitionCount(topic);
    }
  }

  TimedProducer<byte[]> open(int batchBytes) {
    Map<String, Object> settings = new HashMap<>();
    settings.put(ProducerConfig.BATCH_SIZE_CONFIG, batchBytes);
    settings.put(ProducerConfig.SEND_BUFFER_CONFIG, -1);
    // Kafka rejects a delivery timeout that leaves no time for lingering.
    if (broker.property(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG).isEmpty()) {
      settings.put(ProducerConfig.LINGER_MS_CONFIG, isLive ? 50 : 1_000);
    }
    // The user's file wins over the tuning above, but not over the options below.
    settings.keySet().removeIf(name -> broker.property(name).isPresent());
    settings.put(ProducerConfig.COMPRESSION_TYPE_CONFIG, compression);
    settings.put(ProducerConfig.ACKS_CONFIG, acks);
    settings.put(ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG, isIdempotent());
    settings.put(
        ProducerConfig.MAX_REQUEST_SIZE_CONFIG, ProduceCommand.MAX_LINE_BYTES + OVERHEAD_BYTES);
    settings.put(ProducerConfig.BUFFER_MEMORY_CONFIG, BUFFER_BYTES);
    if (transactionalId != null) {
      settings.put(ProducerConfig.TRANSACTIONAL_ID_CONFIG, transactionalId);
    }
    return TimedProducer.open(broker, settings, new ByteArraySerializer());
  }
}
