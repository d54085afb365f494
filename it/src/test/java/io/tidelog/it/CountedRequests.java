package io.tidelog.it;

import com.sun.management.ThreadMXBean;
import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.ForwardingDisk;
import io.tidelog.disk.ForwardingFile;
import io.tidelog.disk.NioDisk;
import io.tidelog.storage.runtime.Platform;
import io.tidelog.storage.runtime.Scheduler;
import io.tidelog.storage.runtime.ThreadScheduler;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.testkit.LiveThreads;
import io.tidelog.testkit.TestDurability;
import io.tidelog.testkit.kafka.RawClient;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.CreateTopicsResponse;
import org.apache.kafka.common.requests.FetchMetadata;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ProduceRequest;

/**
 * The program that {@link RequestBudgetIT} traces: a broker with one event loop, and its client.
 * The broker's clocks stand still, so a busy machine cannot change the path of a request.
 */
final class CountedRequests {
  static final String LOOP = "tidelog-loop-0";
  static final int STEPS_PER_ROUND = 16;

  private static final int ROUNDS = 6;
  private static final int RECORDS_PER_BATCH = 16;
  private static final Instant NOW = Instant.now();
  private static final AtomicLong CLOCK_READS = new AtomicLong();

  private static volatile Plant plant = file -> file;

  private final Path directory;
  private final RawClient client;
  private final Uuid topic;
  private int sessionId;

  private interface Step {
    void run(int number) throws IOException;
  }

  /** Extra work before each write to a file. */
  private interface Plant {
    Object run(DiskFile file) throws IOException;
  }

  private CountedRequests(Path directory, RawClient client) throws IOException {
    this.directory = directory;
    this.client = client;
    CreateTopicsRequestData create = new CreateTopicsRequestData().setTimeoutMs(60_000);
    create
        .topics()
        .add(new CreatableTopic().setName("t").setNumPartitions(1).setReplicationFactor((short) 1));
    this.topic = ((CreateTopicsResponse) client.call(create)).data().topics().find("t").topicId();
  }

  public static void main(String[] args) throws IOException {
    Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
      failure.printStackTrace();
      Runtime.getRuntime().halt(1);
    });
    Path directory = Path.of(args[0]);
    BrokerSettings settings = BrokerSettings.embedded(directory).with("num.network.threads", "1");
    Broker broker =
        Broker.start(
            BrokerSettings.of(TestDurability.applyTo(settings.explicit())), surroundings());
    new CountedRequests(directory, RawClient.connect("127.0.0.1:" + broker.address().getPort()))
        .run();
    Runtime.getRuntime().halt(0);
  }

  private void run() throws IOException {
    count("idempotent-16k", number -> produce(idempotent(number), 1));
    count("fetch-16k", number -> fetch(number, 1, FetchMetadata.FINAL_EPOCH));
    // The log has batches for only a part of these steps, so each round starts at offset 0.
    count("fetch-64k", number -> fetch(number % STEPS_PER_ROUND * 4, 4, FetchMetadata.FINAL_EPOCH));
    count("session-16k", number -> fetch(number, 1, number));
    MemoryRecords small = MemoryRecords.withRecords(Compression.NONE, records(1));
    count("produce-1k", number -> produce(small, 1));
    count("five-pipelined-1k", number -> produce(small, 5));
    plant = file -> new byte[64];
    count("planted-allocation", number -> produce(small, 1));
    plant = file -> file.sizeBytes() > 0;
    count("planted-call", number -> produce(small, 1));
  }

  /** Ends each round by looking for a file, whose name puts the loop's counters into the trace. */
  private void count(String load, Step step) throws IOException {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long loop = LiveThreads.named(LOOP::equals).iterator().next().threadId();
    for (int round = 0; round < ROUNDS; round++) {
      long bytesBefore = threads.getThreadAllocatedBytes(loop);
      long readsBefore = CLOCK_READS.get();
      for (int i = 0; i < STEPS_PER_ROUND; i++) {
        step.run(round * STEPS_PER_ROUND + i);
      }
      long bytes = threads.getThreadAllocatedBytes(loop) - bytesBefore;
      long reads = CLOCK_READS.get() - readsBefore;
      boolean unused = Files.exists(directory.resolve("round " + load + " " + bytes + " " + reads));
    }
  }

  private void produce(MemoryRecords batch, int requests) throws IOException {
    ProduceRequestData data = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(60_000);
    data.topicData()
        .add(
            new TopicProduceData()
                .setTopicId(topic)
                .setPartitionData(List.of(new PartitionProduceData().setRecords(batch))));
    ByteArrayOutputStream frames = new ByteArrayOutputStream();
    for (int i = 0; i < requests; i++) {
      frames.writeBytes(client.frame(new ProduceRequest(data, RawClient.latestVersion(data))));
    }
    client.sendBytes(frames.toByteArray());
    for (int i = 0; i < requests; i++) {
      AbstractResponse response = client.receive();
      if (!response.errorCounts().keySet().equals(Set.of(Errors.NONE))) {
        throw new AssertionError(response);
      }
    }
  }

  private void fetch(long firstBatch, int batches, int sessionEpoch) throws IOException {
    int sizeBytes = batches * idempotent(0).sizeInBytes();
    FetchPartition partition =
        new FetchPartition()
            .setFetchOffset(firstBatch * RECORDS_PER_BATCH)
            .setPartitionMaxBytes(sizeBytes);
    FetchRequestData data =
        new FetchRequestData()
            .setMaxWaitMs(500)
            .setMinBytes(1)
            .setSessionId(sessionId)
            .setSessionEpoch(sessionEpoch)
            .setTopics(
                List.of(new FetchTopic().setTopicId(topic).setPartitions(List.of(partition))));
    FetchResponse response = (FetchResponse) client.call(data);
    sessionId = response.sessionId();
    if (FetchResponse.recordsSize(response.data().responses().get(0).partitions().get(0))
        != sizeBytes) {
      throw new AssertionError(response);
    }
  }

  private static MemoryRecords idempotent(int batch) {
    return MemoryRecords.withIdempotentRecords(
        Compression.NONE, 1_000, (short) 0, batch * RECORDS_PER_BATCH, records(RECORDS_PER_BATCH));
  }

  private static SimpleRecord[] records(int count) {
    SimpleRecord[] records = new SimpleRecord[count];
    Arrays.fill(records, new SimpleRecord(NOW.toEpochMilli(), new byte[1024]));
    return records;
  }

  private static Surroundings surroundings() {
    Platform platform = replacing(Platform.class, Platform.SYSTEM, "nanoTime", () -> counted(0L));
    Scheduler threads = ThreadScheduler.start(3, (message, failure) -> failure.printStackTrace());
    return new Surroundings(
        new PlantedDisk(),
        () -> counted(NOW),
        new SplittableRandom(1),
        replacing(Scheduler.class, threads, "platform", () -> platform),
        (kind, message) -> {});
  }

  private static <T> T counted(T time) {
    if (Thread.currentThread().getName().equals(LOOP)) {
      CLOCK_READS.incrementAndGet();
    }
    return time;
  }

  private static <T> T replacing(Class<T> type, T real, String name, Supplier<?> result) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) ->
                method.getName().equals(name) ? result.get() : method.invoke(real, arguments)));
  }

  private static final class PlantedDisk extends ForwardingDisk {
    PlantedDisk() {
      super(new NioDisk());
    }

    @Override
    public DiskFile create(Path path) throws IOException {
      return planted(super.create(path));
    }

    @Override
    public DiskFile open(Path path) throws IOException {
      return planted(super.open(path));
    }

    private static DiskFile planted(DiskFile file) {
      return new ForwardingFile(file) {
        @Override
        public void write(ByteBuffer source, long position) throws IOException {
          Object unused = plant.run(file);
          super.write(source, position);
        }
      };
    }
  }
}
