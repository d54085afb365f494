package io.tidelog.bench.life;

import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Sample;
import io.tidelog.bench.run.Load;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.run.Scratch;
import io.tidelog.bench.run.Subject;
import io.tidelog.bench.server.RunningServer;
import io.tidelog.bench.server.Server;
import io.tidelog.bench.wire.FirstProduce;
import io.tidelog.bench.wire.Payload;
import io.tidelog.bench.wire.Topic;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.compress.Compression;

/**
 * From exec on an empty directory to the first answer and the first acknowledged record, and the
 * memory then. Then the first batch of each codec that has native code.
 */
public final class Start implements Load.OfLife {
  private static final Figure ANSWER = Figure.of("first answer", "ms");
  private static final Figure TIME = Figure.of("first record", "ms").atMost(1);
  private static final Figure MEMORY = Figure.of("resident", "MiB").atMost(1 / 4.0);
  private static final Figure LZ4 = Figure.of("first lz4 batch", "ms");
  private static final Figure SNAPPY = Figure.of("first snappy batch", "ms");
  private static final Figure ZSTD = Figure.of("first zstd batch", "ms");

  @Override
  public String name() {
    return "start";
  }

  @Override
  public List<Figure> figures() {
    return List.of(ANSWER, TIME, MEMORY, LZ4, SNAPPY, ZSTD);
  }

  @Override
  public Subject on(Server server, Path directory, Plan plan) {
    return new Anew(server, directory);
  }

  private record Anew(Server server, Path directory) implements Subject {

    /** What is on disk is in the page cache from here on, for both. */
    @Override
    public void warmUp() throws Exception {
      sample();
    }

    @Override
    public Sample sample() throws Exception {
      Path folder = directory.resolve("run");
      try (RunningServer running = RunningServer.startNew(server, folder)) {
        FirstProduce.Moments moments = FirstProduce.await(running);
        double residentMiB = running.figures().residentMiB();
        Sample sample =
            new Sample()
                .with(ANSWER, (moments.answeredNs() - running.startedNs()) / 1e6)
                .with(TIME, (moments.producedNs() - running.startedNs()) / 1e6)
                .with(MEMORY, residentMiB)
                .with(LZ4, firstBatchMs(moments.topic(), Compression.lz4().build()))
                .with(SNAPPY, firstBatchMs(moments.topic(), Compression.snappy().build()))
                .with(ZSTD, firstBatchMs(moments.topic(), Compression.zstd().build()));
        running.stop();
        return sample;
      } finally {
        Scratch.delete(folder);
      }
    }

    private static double firstBatchMs(Topic topic, Compression codec) throws IOException {
      return FirstProduce.acknowledgedMs(topic, Payload.packed(codec).batch());
    }
  }
}
