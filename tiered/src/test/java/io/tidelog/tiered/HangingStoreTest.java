package io.tidelog.tiered;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tidelog.tiered.layout.TidelogRemoteStorageManager;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.server.log.remote.storage.LogSegmentData;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata.CustomMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** With real threads, which the simulation does not have. */
class HangingStoreTest {
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  /** Each call of the plugin waits while the test holds the permit. */
  private static final Semaphore GATE = new Semaphore(1);

  /** The built-in store behind the gate. It ignores interrupts, as a socket does. */
  public static final class Plugin implements RemoteStorageManager {
    private final RemoteStorageManager real = new TidelogRemoteStorageManager();

    private RemoteStorageManager gated() {
      GATE.acquireUninterruptibly();
      GATE.release();
      return real;
    }

    @Override
    public void configure(Map<String, ?> configs) {
      real.configure(configs);
    }

    @Override
    public Optional<CustomMetadata> copyLogSegmentData(
        RemoteLogSegmentMetadata segment, LogSegmentData files) throws RemoteStorageException {
      return gated().copyLogSegmentData(segment, files);
    }

    @Override
    public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int from)
        throws RemoteStorageException {
      return gated().fetchLogSegment(segment, from);
    }

    @Override
    public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int from, int to)
        throws RemoteStorageException {
      return gated().fetchLogSegment(segment, from, to);
    }

    @Override
    public InputStream fetchIndex(RemoteLogSegmentMetadata segment, IndexType type)
        throws RemoteStorageException {
      return gated().fetchIndex(segment, type);
    }

    @Override
    public void deleteLogSegmentData(RemoteLogSegmentMetadata segment)
        throws RemoteStorageException {
      gated().deleteLogSegmentData(segment);
    }

    @Override
    public void close() {}
  }

  @Test
  void a_store_that_hangs_holds_up_no_local_record_and_no_shutdown(@TempDir Path directory)
      throws Exception {
    try (TieredNode node = new TieredNode(directory, Plugin.class, InstantSource.system())) {
      node.create("old");
      node.create("new");
      node.write("old", 0, 4);
      node.tierAll("old");
      TopicPartition remote = new TopicPartition("old", 0);
      TopicPartition local = new TopicPartition("new", 0);

      GATE.acquire();
      try {
        node.write("new", 0, 8);
        List<String> topics = new ArrayList<>();
        try (KafkaConsumer<String, String> consumer = node.consumer("old", 0)) {
          consumer.assign(List.of(remote, local));
          consumer.seek(local, 0);
          while (topics.size() < 8) {
            consumer.poll(Duration.ofMillis(20)).forEach(record -> topics.add(record.topic()));
          }
        }
        assertThat(topics).containsOnly("new");
        assertThatThrownBy(() ->
                node.admin
                    .listOffsets(
                        Map.of(remote, OffsetSpec.forTimestamp(0)),
                        new ListOffsetsOptions().timeoutMs(100))
                    .all()
                    .get())
            .hasCauseInstanceOf(TimeoutException.class);
        assertThat(node.list("new", OffsetSpec.forTimestamp(node.firstMs + 2))).isEqualTo(2);
        assertThat(node.offsets("new").localStart()).isZero();
        node.restart();
        assertThat(node.write("old", 4, 5)).isEqualTo(4);
      } finally {
        GATE.release();
      }

      node.tierAll("new");
      assertThat(node.read("old", 0)).containsExactly(0, 1, 2, 3, 4);
      assertThat(node.read("new", 0)).hasSize(8);
    }
  }

  @Test
  void a_segment_is_uploaded_once_although_rounds_run_during_its_upload(@TempDir Path directory)
      throws Exception {
    try (TieredNode node = new TieredNode(directory, Plugin.class, InstantSource.system())) {
      node.create("once", "local.retention.ms", "-2");
      List<CompletableFuture<Void>> rounds = new ArrayList<>();
      GATE.acquire();
      try {
        node.write("once", 0, 4);
        await().atMost(PATIENCE).until(GATE::hasQueuedThreads);
        for (int i = 0; i < 20; i++) {
          rounds.add(node.probe().runNow());
        }
      } finally {
        GATE.release();
      }
      rounds.forEach(CompletableFuture::join);
      assertThat(node.objects("once", ".log")).hasSize(1);
    }
  }
}
