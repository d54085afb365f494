package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.disk.Disk;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.AppendSource;
import io.tidelog.storage.producer.EndTransactionMarker;
import io.tidelog.storage.producer.EndTransactionMarker.Outcome;
import io.tidelog.storage.producer.FirstBatch;
import io.tidelog.storage.producer.TransactionGuard;
import io.tidelog.storage.producer.TransactionProtocol;
import io.tidelog.storage.runtime.Scheduler;
import io.tidelog.storage.runtime.ThreadScheduler;
import io.tidelog.storage.store.StoreEvents;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.testkit.CountingDisk;
import io.tidelog.testkit.TestDurability;
import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.requests.AbstractResponse;
import org.slf4j.LoggerFactory;

/** A node in this JVM whose disk counts bytes, and whose periodic tasks run only on request. */
final class CountedNode implements AutoCloseable {
  private static final Pattern FIELD = Pattern.compile("(\\w+)='?([\\w-]+)");

  final Broker broker;
  final RawClient client;

  /** For the requests of {@code costs/requests.yaml}. */
  final Map<String, String> variables = new HashMap<>();

  private final CountingDisk disk;
  private final List<Runnable> periodic = new CopyOnWriteArrayList<>();
  private final Scheduler threads =
      ThreadScheduler.start(1, LoggerFactory.getLogger(CountedNode.class)::error);
  private volatile InstantSource clock = InstantSource.system();

  CountedNode(Disk on, BrokerSettings settings) throws IOException {
    disk = new CountingDisk(on);
    broker =
        Broker.start(
            BrokerSettings.of(TestDurability.applyTo(settings.explicit())),
            new Surroundings(
                disk,
                () -> clock.instant(),
                new SplittableRandom(),
                new Paused(),
                StoreEvents.SILENT));
    client = RawClient.connect("127.0.0.1:" + broker.port());
  }

  /** The log of {@code orders-0}. */
  PartitionLog log() {
    return broker.internals().store().find(new TopicPartition("orders", 0)).orElseThrow();
  }

  /** Appends to that log directly, in the first leader epoch. */
  void fill(List<ByteBuffer> batches, int segmentBytes) throws IOException {
    PartitionLog log = log();
    long rollAtBytes = segmentBytes;
    for (ByteBuffer bytes : batches) {
      RecordBatch batch = MemoryRecords.readableRecords(bytes.duplicate()).firstBatch();
      long producer = batch.producerId();
      if (batch.isControlBatch()) {
        Outcome outcome =
            Outcome.valueOf(ControlRecordType.parse(batch.iterator().next().key()).name());
        clock = InstantSource.fixed(Instant.ofEpochMilli(batch.maxTimestamp()));
        log.appendMarker(
            new EndTransactionMarker(producer, (short) 0, 0, outcome, TransactionProtocol.V1), 0);
        clock = InstantSource.system();
      } else {
        var first =
            new FirstBatch(producer, (short) 0, batch.baseSequence(), TransactionProtocol.V1);
        TransactionGuard none = TransactionGuard.NONE;
        TransactionGuard guard =
            batch.isTransactional()
                ? log.transactions().guardTransaction(first).orElse(none)
                : none;
        log.append(bytes.putLong(0, 0), 0, AppendSource.CLIENT, guard);
      }
      if (log.sizeBytes() >= rollAtBytes) {
        log.rollIfNotEmpty();
        rollAtBytes += segmentBytes;
      }
    }
  }

  static ApiKeys apiOf(JsonNode request) {
    return Arrays.stream(ApiKeys.values())
        .filter(api -> request.has(api.name))
        .findAny()
        .orElseThrow();
  }

  /** Sends a request of {@code costs/requests.yaml}, and retries as a client would. */
  void send(JsonNode request) {
    ApiKeys api = apiOf(request);
    short version = (short) request.path("version").asInt(api.latestVersion(false));
    AbstractResponse response =
        await()
            .pollInSameThread()
            .dontCatchUncaughtExceptions()
            .pollDelay(Duration.ZERO)
            .atMost(Duration.ofMinutes(1))
            .until(
                () ->
                    client.call(
                        YamlRequests.build(api, version, request.get(api.name), this::valueOf),
                        version),
                got -> !(errorOf(got).exception() instanceof RetriableException));
    assertThat(errorOf(response).name())
        .as("%s", response)
        .isEqualTo(request.path("error").asText("NONE"));
    FIELD
        .matcher(response.toString())
        .results()
        .forEach(field -> variables.put("$" + field.group(1), field.group(2)));
  }

  private String valueOf(String variable) {
    return variable.equals("$id") ? log().topicId().toString() : variables.get(variable);
  }

  private static Errors errorOf(AbstractResponse response) {
    return response.errorCounts().keySet().stream()
        .filter(error -> error != Errors.NONE)
        .findAny()
        .orElse(Errors.NONE);
  }

  void runPeriodicTasks() {
    periodic.forEach(Runnable::run);
  }

  /** The cost since the last call, with the background work that is queued. */
  CountingDisk.Cost cost() {
    CompletableFuture.runAsync(() -> {}, threads::execute).join();
    return disk.take();
  }

  /** Shuts the node down, and returns the cost since the last {@link #cost}. */
  CountingDisk.Cost shutDown() throws IOException {
    close();
    return disk.take();
  }

  @Override
  public void close() throws IOException {
    client.close();
    broker.close();
  }

  private final class Paused implements Scheduler.Driven {
    @Override
    public Scheduler lane(Lane lane) {
      return threads.lane(lane);
    }

    @Override
    public void execute(Runnable work) {
      threads.execute(work);
    }

    @Override
    public void after(long delayMs, Runnable work) {
      threads.after(delayMs, work);
    }

    @Override
    public void every(long periodMs, Runnable work) {
      periodic.add(work);
    }

    @Override
    public void close() {
      threads.close();
    }
  }
}
