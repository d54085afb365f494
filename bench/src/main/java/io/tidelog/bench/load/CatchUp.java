package io.tidelog.bench.load;

import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Sample;
import io.tidelog.bench.run.Load;
import io.tidelog.bench.run.PageCache;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.run.Subject;
import io.tidelog.bench.server.RunningServer;
import io.tidelog.bench.wire.Payload;
import io.tidelog.bench.wire.Pipeline;
import io.tidelog.bench.wire.ProduceWork;
import io.tidelog.bench.wire.RawConnection;
import io.tidelog.bench.wire.Tally;
import io.tidelog.bench.wire.Topic;
import io.tidelog.bench.wire.WideFetchWork;
import io.tidelog.bench.wire.Work;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * Reads 1 GiB that is not in the page cache, while a consumer follows a small producer on another
 * topic.
 */
public record CatchUp(int partitions) implements Load.OfRequests {
  private static final Duration LONGEST = Duration.ofMinutes(10);

  /** About the 1 MiB per partition that a consumer requests by default. */
  private static final int BATCHES_PER_FETCH = 63;

  @Override
  public String name() {
    return "catch-up-" + partitions;
  }

  /** The throughput has two rows, and it is enough to meet one of them. */
  @Override
  public List<Figure> figures() {
    return List.of(
        JavaProduce.RATE.atLeast(1.3),
        JavaProduce.RATE.besideFloor().atLeast(0.85),
        RawFigures.PER_GIB.atMost(1));
  }

  /** Two samples of one broker can differ by a factor of three on a virtual disk. */
  @Override
  public int pairsFactor() {
    return 3;
  }

  @Override
  public Subject on(RunningServer server, Plan plan) throws Exception {
    return new Running(Serving.of(server, plan));
  }

  /** One thread reads one file. */
  @Override
  public Optional<Subject> floor(Path directory, Plan plan) throws IOException {
    Path path = directory.resolve("read");
    long mebibytes = (plan.sizes().mostBytes() / 2) >> 20;
    PageCache.fill(path, mebibytes << 20);
    PageCache pageCache = new PageCache(plan);
    pageCache.used(Files.size(path) / 2);
    ByteBuffer buffer = ByteBuffer.allocateDirect(1 << 20);
    return Optional.of(() -> {
      PageCache.evict(List.of(path));
      pageCache.touch();
      long begun = System.nanoTime();
      try (FileChannel file = FileChannel.open(path)) {
        while (file.read(buffer) >= 0) {
          buffer.clear();
        }
      }
      return new Sample().with(JavaProduce.RATE, mebibytes * 1e9 / (System.nanoTime() - begun));
    });
  }

  private final class Running extends ServedSubject {
    private final Topic topic;
    private final Topic tail;
    private final int fetchBytes;
    private final long fetches;
    private final KafkaConsumer<byte[], byte[]> consumer;
    private final Eviction eviction = new Eviction();

    Running(Serving serving) throws Exception {
      super(serving);
      topic = serving.topic(partitions);
      tail = serving.topic(1);
      consumer = JavaClients.consumer(tail);
      MemoryRecords batch = Payload.KIB_16.batch();
      fetchBytes = BATCHES_PER_FETCH * batch.sizeInBytes();
      fetches = serving.plan().sizes().mostBytes() / 2 / partitions / fetchBytes;
      Tally written =
          new Pipeline(serving.connect(1), ProduceWork.toAll(topic, batch), 16)
              .run(LONGEST, fetches * BATCHES_PER_FETCH);
      pageCache.used(written.bytes() / 2);
      eviction.used();
    }

    @Override
    public void warmUp() throws Exception {
      sample();
    }

    @Override
    Sample run(Duration unused) throws Exception {
      List<RawConnection> connections = serving.connect(2);
      Work work =
          new WideFetchWork(topic, fetchBytes, BATCHES_PER_FETCH * Payload.KIB_16.records());
      eviction.evict(serving.segments(topic));
      AtomicBoolean isOver = new AtomicBoolean();
      CompletableFuture<Void> tailing = CompletableFuture.runAsync(() -> follow(isOver));
      pageCache.touch();
      Bystander bystander = Bystander.start(connections.get(1), tail);
      try {
        double before = serving.cpuSeconds();
        Tally read = new Pipeline(connections.subList(0, 1), work, 1).run(LONGEST, fetches);
        return RawFigures.sample(read, serving.cpuSeconds() - before)
            .with(JavaProduce.RATE, read.gibibytes() * 1024 / read.seconds());
      } finally {
        eviction.used();
        isOver.set(true);
        tailing.get();
        bystander.stop();
      }
    }

    private void follow(AtomicBoolean isOver) {
      while (!isOver.get()) {
        consumer.poll(Duration.ofMillis(100));
      }
    }

    @Override
    public void close() throws IOException {
      consumer.close();
      topic.delete();
      tail.delete();
      super.close();
    }
  }
}
