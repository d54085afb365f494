package io.tidelog.simulation;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.Utils;

/** Writes batches, and repeats each until it has a response that is not retriable. */
abstract class Producer extends Client {
  /** Begins the values that must be committed at most once. */
  static final String IDEMPOTENT = "i";

  private static final int VERSION = 13;

  /** Few keys change all the time. The others keep a value or a tombstone for seconds. */
  private static final int HOT_KEYS = 3;

  private static final int KEYS = 25;

  /** No new batch or transaction begins once this is false. */
  boolean isActive = true;

  long producerId = RecordBatch.NO_PRODUCER_ID;
  short epoch = RecordBatch.NO_PRODUCER_EPOCH;

  private final Map<History, Integer> sequences = new HashMap<>();

  Producer(Simulation sim) {
    super(sim);
  }

  final void become(long id, short newEpoch) {
    producerId = id;
    epoch = newEpoch;
    sequences.clear();
  }

  /** Writes one batch. The transactional id may be null. */
  final void write(History partition, int acks, String transactionalId, Consumer<Errors> then) {
    List<String> keys = new ArrayList<>();
    List<String> values = new ArrayList<>();
    MemoryRecordsBuilder builder =
        MemoryRecords.builder(
            ByteBuffer.allocate(256), Compression.NONE, TimestampType.CREATE_TIME, 0);
    if (producerId >= 0) {
      builder.setProducerState(
          producerId, epoch, sequences.getOrDefault(partition, 0), transactionalId != null);
    }
    for (int left = events.random.nextInt(1, 4); left > 0; left--) {
      String key = "k" + events.random.nextInt(events.percent(80) ? HOT_KEYS : KEYS);
      String value =
          partition.topic.isCompacted() && events.percent(30)
              ? null
              : (producerId >= 0 ? IDEMPOTENT : "v") + sim.nextValue();
      builder.append(
          events.clock.millis(), Utils.utf8(key), value == null ? null : Utils.utf8(value));
      keys.add(key);
      values.add(value);
    }
    ProduceRequestData request =
        new ProduceRequestData()
            .setAcks((short) acks)
            .setTimeoutMs(1200)
            .setTransactionalId(transactionalId);
    request
        .topicData()
        .add(
            new TopicProduceData()
                .setTopicId(partition.topic.id())
                .setPartitionData(
                    List.of(
                        new PartitionProduceData()
                            .setIndex(partition.index)
                            .setRecords(builder.build()))));
    attempt(
        partition,
        request,
        response -> {
          Errors error = Errors.forCode(response.errorCode());
          if (error == Errors.NONE) {
            sequences.merge(partition, keys.size(), Integer::sum);
            for (int i = 0; acks == -1 && i < keys.size(); i++) {
              partition.acknowledged(response.baseOffset() + i, keys.get(i), values.get(i));
            }
          }
          then.accept(error);
        });
  }

  private void attempt(
      History partition, ProduceRequestData request, Consumer<PartitionProduceResponse> then) {
    Runnable retry = () -> attempt(partition, request, then);
    send(
        partition,
        request,
        VERSION,
        ProduceResponseData.class,
        response -> {
          PartitionProduceResponse result =
              response.responses().iterator().next().partitionResponses().get(0);
          if (isRetriable(errorOf(result.errorCode(), ApiKeys.PRODUCE))) {
            backOff(retry);
          } else {
            then.accept(result);
          }
        },
        retry);
  }

  static boolean isRetriable(Errors error) {
    return error.exception() instanceof RetriableException;
  }
}
