package io.tidelog.registry.store;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListGroupsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Access to the topic through Kafka's clients, for a registry that runs without a broker. A second
 * process with such a log counts as another registry. Thread-safe.
 */
public final class ClientLog implements SchemaLog, AutoCloseable {
  private static final int TIMEOUT_MS = 5000;

  private final String name = UUID.randomUUID().toString();
  private final TopicPartition partition;
  private final Admin admin;
  private final KafkaConsumer<byte[], byte[]> consumer;
  private final Map<String, Object> client;

  /** Null until the first write, because a new producer makes the cluster allocate an id. */
  private volatile KafkaProducer<byte[], byte[]> producer;

  /** Its records may still be written, however long that takes. */
  private volatile Future<?> lastSent = CompletableFuture.completedFuture(null);

  public ClientLog(Map<String, Object> client, String topic) {
    this.partition = new TopicPartition(topic, 0);
    this.admin = Admin.create(client);
    this.consumer =
        new KafkaConsumer<>(
            with(
                client,
                Map.of(
                    "allow.auto.create.topics",
                    false,
                    "auto.offset.reset",
                    "earliest",
                    "fetch.max.wait.ms",
                    10)),
            new ByteArrayDeserializer(),
            new ByteArrayDeserializer());
    this.client = client;
  }

  private KafkaProducer<byte[], byte[]> newProducer() {
    return new KafkaProducer<>(
        with(
            client,
            Map.of(
                "max.request.size",
                8 << 20,
                "max.block.ms",
                TIMEOUT_MS,
                "delivery.timeout.ms",
                Integer.MAX_VALUE)),
        new ByteArraySerializer(),
        new ByteArraySerializer());
  }

  private static Map<String, Object> with(Map<String, Object> client, Map<String, Object> more) {
    Map<String, Object> all = new HashMap<>(client);
    all.putAll(more);
    return all;
  }

  /** The cause of the exception is Kafka's. */
  private static <T> T await(Future<T> future) throws IOException {
    try {
      return future.get(TIMEOUT_MS, TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      throw new IOException(e.getCause().getMessage(), e.getCause());
    } catch (java.util.concurrent.TimeoutException e) {
      throw new IOException("the brokers do not respond", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }

  @Override
  public String clusterId() throws IOException {
    return await(admin.describeCluster().clusterId());
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public Optional<End> end() throws IOException {
    try {
      String id =
          await(admin.describeTopics(List.of(partition.topic())).allTopicNames())
              .get(partition.topic())
              .topicId()
              .toString();
      var end =
          await(
              admin.listOffsets(Map.of(partition, OffsetSpec.latest())).partitionResult(partition));
      return Optional.of(new End(id, end.leaderEpoch().orElse(0), end.offset()));
    } catch (IOException e) {
      if (e.getCause() instanceof UnknownTopicOrPartitionException) {
        return Optional.empty();
      }
      throw e;
    }
  }

  @Override
  public synchronized long read(long offset, Consumer<Entry> records) throws IOException {
    try {
      consumer.assign(List.of(partition));
      consumer.seek(partition, offset);
      for (int polls = 0;
          polls < TIMEOUT_MS / 100 && consumer.position(partition) <= offset;
          polls++) {
        for (ConsumerRecord<byte[], byte[]> one : consumer.poll(Duration.ofMillis(100))) {
          records.accept(
              new Entry(
                  one.offset(),
                  one.leaderEpoch().orElse(0),
                  one.key(),
                  one.value(),
                  Entry.writerIn(one.headers().toArray())));
        }
      }
      return consumer.position(partition);
    } catch (KafkaException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  @Override
  public Optional<JsonNode> elsewhere(Change change) throws IOException {
    if (end().isEmpty()) {
      int replicas = Math.min(3, await(admin.describeCluster().nodes()).size());
      try {
        await(
            admin
                .createTopics(
                    List.of(
                        new NewTopic(partition.topic(), 1, (short) replicas)
                            .configs(SchemaLog.topicConfigs(replicas))))
                .all());
      } catch (IOException e) {
        if (!(e.getCause() instanceof TopicExistsException)) {
          throw e;
        }
      }
    }
    return Optional.empty();
  }

  @Override
  public SchemaLog.Appender beginWrite() throws IOException {
    if (!lastSent.isDone()) {
      await(lastSent);
    }
    return batch -> {
      List<Future<?>> sent = new ArrayList<>();
      try {
        if (producer == null) {
          producer = newProducer();
        }
        for (Entry entry : batch) {
          ProducerRecord<byte[], byte[]> one =
              new ProducerRecord<>(partition.topic(), 0, entry.key(), entry.value());
          one.headers().add(WRITER_HEADER, entry.writer().getBytes(StandardCharsets.UTF_8));
          lastSent = producer.send(one);
          sent.add(lastSent);
        }
      } catch (KafkaException e) {
        throw new IOException(e.getMessage(), e);
      }
      for (Future<?> one : sent) {
        await(one);
      }
    };
  }

  @Override
  public Optional<String> whyUnsafe() throws IOException {
    ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, partition.topic());
    Config config = await(admin.describeConfigs(List.of(topic)).all()).get(topic);
    return SchemaLog.whyUnsafe(name -> config.get(name).value());
  }

  @Override
  public List<String> groupsOfRegistries() throws IOException {
    return await(
            admin
                .listGroups(new ListGroupsOptions().withProtocolTypes(Set.of(REGISTRY_PROTOCOL)))
                .all())
        .stream()
        .filter(group -> group.groupState().orElse(GroupState.UNKNOWN) != GroupState.EMPTY)
        .map(GroupListing::groupId)
        .toList();
  }

  @Override
  public void close() {
    if (producer != null) {
      producer.close(Duration.ofMillis(TIMEOUT_MS));
    }
    admin.close(Duration.ZERO);
    synchronized (this) {
      consumer.close();
    }
  }
}
