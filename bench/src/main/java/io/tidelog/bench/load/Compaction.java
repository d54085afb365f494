package io.tidelog.bench.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Sample;
import io.tidelog.bench.run.Load;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.run.Subject;
import io.tidelog.bench.server.RunningServer;
import io.tidelog.bench.wire.GeneratedWork;
import io.tidelog.bench.wire.Payload;
import io.tidelog.bench.wire.Pipeline;
import io.tidelog.bench.wire.Topic;
import io.tidelog.bench.wire.Work;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * Compacts 2 GiB, before compression: 12.5 million records with 10 million keys. Every fifth record
 * replaces an earlier one. The default offset map holds half of the keys, so the cleaner makes
 * several passes.
 */
public record Compaction(String name, Compression compression) implements Load.OfRequests {
  private static final int RECORD_BYTES = 172;
  private static final int VALUE_BYTES = 147;
  private static final int RECORDS_PER_BATCH = 95;
  private static final long SEGMENT_MS = 600_000;
  private static final Duration LONGEST = Duration.ofMinutes(10);
  private static final Figure CPU = Figure.of("broker CPU", "s").atMost(0.4);
  private static final Figure TIME = Figure.of("time", "s").atMost(0.4);

  @Override
  public List<Figure> figures() {
    return List.of(CPU, TIME);
  }

  @Override
  public int maxPairs() {
    return 2;
  }

  @Override
  public Subject on(RunningServer server, Plan plan) throws IOException {
    return new Running(Serving.of(server, plan));
  }

  private final class Running extends ServedSubject {
    private final ConfigResource broker = new ConfigResource(ConfigResource.Type.BROKER, "");
    private final byte[][] values = new byte[RECORDS_PER_BATCH][];

    Running(Serving serving) {
      super(serving);
      Random random = new Random(1);
      Arrays.setAll(values, i -> new Payload(1, VALUE_BYTES, compression).value(random));
      set(broker, "log.cleaner.backoff.ms", "100");
    }

    @Override
    public void warmUp() throws Exception {
      compact(serving.plan().sizes().mostBytes() / 32);
    }

    @Override
    Sample run(Duration unused) throws Exception {
      return compact(serving.plan().sizes().mostBytes());
    }

    private Sample compact(long bytes) throws Exception {
      Topic topic =
          serving.shortLivedTopic(
              1, Map.of("min.cleanable.dirty.ratio", "0", "segment.ms", Long.toString(SEGMENT_MS)));
      long batches = bytes / RECORD_BYTES / RECORDS_PER_BATCH;
      long nowMs = System.currentTimeMillis();
      Random random = new Random(1);
      // The timestamp of one more batch rolls the segment.
      Work work =
          GeneratedWork.produce(
              topic, n -> batch(n, n < batches ? nowMs : nowMs + 2 * SEGMENT_MS, random));
      new Pipeline(serving.connect(1), work, 16).run(LONGEST, batches + 1);
      long bytesBefore = syncedBytes(topic);

      double before = serving.cpuSeconds();
      long begun = System.nanoTime();
      set(new ConfigResource(ConfigResource.Type.TOPIC, topic.name()), "cleanup.policy", "compact");
      Path checkpoint = serving.server().data().resolve("cleaner-offset-checkpoint");
      String done = topic.name() + " 0 " + batches * RECORDS_PER_BATCH;
      serving.await(
          "the topic is compacted",
          () -> Files.exists(checkpoint) && Files.readAllLines(checkpoint).contains(done));
      Sample sample =
          new Sample()
              .with(TIME, (System.nanoTime() - begun) / 1e9)
              .with(CPU, serving.cpuSeconds() - before);
      double left = (double) syncedBytes(topic) / bytesBefore;
      if (Math.abs(left - 0.8) > 0.03) {
        throw new IOException("Compaction left " + left + " of the bytes, expected 0.8");
      }
      serving.deleteWithFiles(topic);
      return sample;
    }

    private MemoryRecords batch(long number, long timestamp, Random random) {
      SimpleRecord[] records = new SimpleRecord[RECORDS_PER_BATCH];
      for (int i = 0; i < records.length; i++) {
        long offset = number * RECORDS_PER_BATCH + i;
        long keys = offset - offset / 5;
        long key = offset % 5 == 4 ? random.nextLong(keys) : keys;
        records[i] =
            new SimpleRecord(
                timestamp, ("user-" + (10_000_000_000L + key)).getBytes(UTF_8), values[i]);
      }
      return MemoryRecords.withRecords(compression, records);
    }

    private long syncedBytes(Topic topic) throws IOException {
      long bytes = 0;
      for (Path segment : serving.segments(topic)) {
        try (FileChannel file = FileChannel.open(segment)) {
          file.force(true);
          bytes += file.size();
        }
      }
      return bytes;
    }

    private void set(ConfigResource resource, String config, String value) {
      AlterConfigOp change =
          new AlterConfigOp(
              new ConfigEntry(config, value),
              value == null ? AlterConfigOp.OpType.DELETE : AlterConfigOp.OpType.SET);
      try (Admin admin =
          Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + serving.server().port()))) {
        admin
            .incrementalAlterConfigs(Map.of(resource, List.of(change)))
            .all()
            .toCompletionStage()
            .toCompletableFuture()
            .join();
      }
    }

    @Override
    public void close() throws IOException {
      set(broker, "log.cleaner.backoff.ms", null);
      super.close();
    }
  }
}
