package io.tidelog.bench.tiered;

import io.tidelog.bench.server.ConfiguredTidelog;
import io.tidelog.bench.server.RunningServer;
import io.tidelog.bench.server.Server;
import io.tidelog.bench.wire.FirstProduce;
import io.tidelog.bench.wire.Topic;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.metadata.storage.RemoteLogMetadataTopicPartitioner;
import org.apache.kafka.server.log.remote.metadata.storage.serialization.RemoteLogMetadataSerde;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;

/**
 * A stopped node with one partition, each of whose records is a remote segment. Only the metadata
 * of the segments exists, in one batch for each record, as a broker writes it.
 */
record ManySegments(Server server, Path directory, TieredTopic tiered, int segments) {
  private static final String METADATA = "__remote_log_metadata";
  private static final int METADATA_PARTITIONS = 50;

  /** Milliseconds from the start of the process. */
  record Startup(double firstRecordMs, double segmentsKnownMs, double residentMiB) {}

  static ManySegments create(Path launcher, Path directory, int segments) throws Exception {
    Map<String, String> store =
        Map.of("tidelog.remote.location", "file://" + directory.resolve("bucket"));
    Server server = new ConfiguredTidelog(launcher, node -> node.with(store));
    try (RunningServer running = RunningServer.startNew(server, directory)) {
      int port = running.port();
      Topic.create(port, METADATA, METADATA_PARTITIONS, Map.of("retention.ms", "-1"));
      Topic topic = Topic.create(port, "many", 1, Map.of("remote.storage.enable", "true"));
      TieredTopic tiered = new TieredTopic(topic);
      tiered.produce(segments, new byte[1]);
      announce(port, new TopicIdPartition(topic.id(), 0, topic.name()), segments);
      running.stop();
      return new ManySegments(server, directory, tiered, segments);
    }
  }

  private static void announce(int port, TopicIdPartition partition, int segments) {
    RemoteLogMetadataSerde serde = new RemoteLogMetadataSerde();
    int target =
        new RemoteLogMetadataTopicPartitioner(METADATA_PARTITIONS).metadataPartition(partition);
    long nowMs = System.currentTimeMillis();
    try (KafkaProducer<byte[], byte[]> producer = TieredTopic.producer(port, 0)) {
      for (long offset = 0; offset < segments; offset++) {
        RemoteLogSegmentId id = new RemoteLogSegmentId(partition, Uuid.randomUuid());
        for (RemoteLogMetadata step :
            List.of(
                new RemoteLogSegmentMetadata(
                    id, offset, offset, nowMs, 1, nowMs, 1 << 20, Map.of(0, offset), true),
                new RemoteLogSegmentMetadataUpdate(
                    id, nowMs, Optional.empty(), RemoteLogSegmentState.COPY_SEGMENT_FINISHED, 1))) {
          producer.send(new ProducerRecord<>(METADATA, target, null, serde.serialize(step)));
        }
      }
    }
  }

  Startup start() throws Exception {
    int port = tiered.topic().port();
    try (RunningServer running = RunningServer.start(server, directory, port)) {
      long producedNs = FirstProduce.await(running).producedNs();
      tiered.awaitOffset(running, OffsetSpec.latestTiered(), segments - 1);
      long knownNs = System.nanoTime();
      double residentMiB = running.figures().residentMiB();
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + port))) {
        admin.deleteTopics(List.of("first")).all().get();
      }
      running.stop();
      return new Startup(
          (producedNs - running.startedNs()) / 1e6,
          (knownNs - running.startedNs()) / 1e6,
          residentMiB);
    }
  }
}
