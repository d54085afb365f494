package io.tidelog.cluster.raft;

import static io.tidelog.metadata.MetadataRecords.featureLevel;
import static io.tidelog.metadata.MetadataRecords.removeTopic;
import static io.tidelog.metadata.MetadataRecords.topic;
import static io.tidelog.metadata.MetadataRecords.topicConfig;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metadata.BeginTransactionRecord;
import org.apache.kafka.common.metadata.EndTransactionRecord;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.loader.LoaderManifest;
import org.apache.kafka.image.loader.MetadataLoader;
import org.apache.kafka.image.publisher.MetadataPublisher;
import org.apache.kafka.raft.Batch;
import org.apache.kafka.raft.RaftClient;
import org.apache.kafka.raft.internals.MemoryBatchReader;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.MetadataVersion;
import org.junit.jupiter.api.Test;

class FlushBeforeRemovalTest {
  private static final List<ApiMessageAndVersion> RECORDS =
      List.of(
          featureLevel(
              MetadataVersion.FEATURE_NAME, MetadataVersion.LATEST_PRODUCTION.featureLevel()),
          new ApiMessageAndVersion(new BeginTransactionRecord(), (short) 0),
          topic("gone", new Uuid(1, 1)),
          topicConfig("gone", "retention.ms", "1000"),
          new ApiMessageAndVersion(new EndTransactionRecord(), (short) 0),
          removeTopic(new Uuid(1, 1)),
          topic("again", new Uuid(1, 2)),
          topicConfig("again", "retention.ms", "1000"),
          removeTopic(new Uuid(1, 2)),
          topic("again", new Uuid(1, 3)),
          topicConfig("again", "segment.ms", "5000"));

  @Test
  void a_topic_that_is_configured_and_removed_in_one_commit_leaves_no_config() throws Exception {
    MetadataImage image = load(FlushBeforeRemoval::new);
    assertThat(image.topics().topicsByName().keySet()).containsExactly("again");
    assertThat(configs(image, "gone")).isEmpty();
    assertThat(configs(image, "again")).isEqualTo(Map.of("segment.ms", "5000"));
  }

  /** When this fails, Kafka clears them itself and the class can go. */
  @Test
  void the_loader_alone_keeps_those_configs() throws Exception {
    MetadataImage image = load(loader -> loader);
    assertThat(configs(image, "gone")).containsKey("retention.ms");
    assertThat(configs(image, "again")).containsKey("retention.ms");
  }

  private static Map<String, String> configs(MetadataImage image, String topic) {
    return image
        .configs()
        .configMapForResource(new ConfigResource(ConfigResource.Type.TOPIC, topic));
  }

  /** Commits all records at once, each in its own batch. */
  @SuppressWarnings("try") // the loader declares that closing throws Exception
  private static MetadataImage load(
      Function<MetadataLoader, RaftClient.Listener<ApiMessageAndVersion>> listener)
      throws Exception {
    List<Batch<ApiMessageAndVersion>> batches = new ArrayList<>();
    for (ApiMessageAndVersion record : RECORDS) {
      batches.add(Batch.data(batches.size(), 1, 0, 100, List.of(record)));
    }
    CompletableFuture<MetadataImage> loaded = new CompletableFuture<>();
    AtomicInteger closes = new AtomicInteger();
    MetadataPublisher publisher =
        new MetadataPublisher() {
          @Override
          public String name() {
            return "test";
          }

          @Override
          public void onMetadataUpdate(
              MetadataDelta delta, MetadataImage image, LoaderManifest manifest) {
            loaded.complete(image);
          }

          @Override
          public void close() {}
        };
    try (MetadataLoader loader =
        new MetadataLoader.Builder()
            .setFaultHandler((message, cause) -> {
              RuntimeException fault = new IllegalStateException(message, cause);
              loaded.completeExceptionally(fault);
              return fault;
            })
            .setHighWaterMarkAccessor(() -> OptionalLong.of(RECORDS.size()))
            .build()) {
      loader.installPublishers(List.of(publisher)).get(30, SECONDS);
      listener
          .apply(loader)
          .handleCommit(MemoryBatchReader.of(batches, reader -> closes.incrementAndGet()));
      loaded.get(30, SECONDS);
    }
    assertThat(closes).hasValue(1);
    return loaded.get();
  }
}
