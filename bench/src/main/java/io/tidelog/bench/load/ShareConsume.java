package io.tidelog.bench.load;

import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Sample;
import io.tidelog.bench.run.Load;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.run.Subject;
import io.tidelog.bench.server.RunningServer;
import io.tidelog.bench.wire.Topic;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * Kafka's Java share consumers work off a backlog of 1 KiB records in one partition. Each sample
 * adds a backlog while they pause, and ends when the broker has confirmed all acknowledgements.
 *
 * @param isPerRecord whether each record is acknowledged by a request of its own; otherwise the
 *     next poll acknowledges those of the last
 */
public record ShareConsume(int consumers, boolean isPerRecord) implements Load.OfRequests {
  private static final Figure CPU = Figure.of("broker CPU", "us per record").atMost(1.0 / 3);
  private static final Figure RATE = Figure.of("throughput", "records/s").atLeast(1);
  private static final Duration POLL = Duration.ofMillis(20);
  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final int RECORD_BYTES = 1024;

  @Override
  public String name() {
    return "share-" + (isPerRecord ? "per-record-" : "implicit-") + consumers;
  }

  @Override
  public List<Figure> figures() {
    return List.of(CPU, RATE);
  }

  @Override
  public Subject on(RunningServer server, Plan plan) throws Exception {
    return new Running(Serving.of(server, plan));
  }

  private final class Running extends ServedSubject {
    private final Topic topic;
    private final KafkaProducer<byte[], byte[]> producer;
    private final List<KafkaShareConsumer<byte[], byte[]>> members = new ArrayList<>();
    private final AtomicLong confirmed = new AtomicLong();
    private final AtomicLong delivered = new AtomicLong();
    private final AtomicLong confirmedAtNanos = new AtomicLong();
    private final AtomicReference<Exception> failure = new AtomicReference<>();
    private long produced;

    Running(Serving serving) throws Exception {
      super(serving);
      topic = serving.topic(1);
      producer = JavaClients.producer(topic, Map.of());
      String address = "127.0.0.1:" + topic.port();
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", address))) {
        var earliest =
            new AlterConfigOp(
                new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
        var group = new ConfigResource(ConfigResource.Type.GROUP, topic.name());
        admin.incrementalAlterConfigs(Map.of(group, List.of(earliest))).all().get();
        for (int i = 0; i < consumers; i++) {
          members.add(member(address));
        }
        do {
          work(1);
        } while (!allAreAssigned(admin));
      }
    }

    private KafkaShareConsumer<byte[], byte[]> member(String address) {
      Map<String, Object> settings =
          Map.of(
              "bootstrap.servers",
              address,
              "group.id",
              topic.name(),
              "share.acknowledgement.mode",
              isPerRecord ? "explicit" : "implicit",
              // The last acknowledgements of a sample queue up behind a fetch that finds nothing.
              "fetch.max.wait.ms",
              (int) POLL.toMillis());
      var member =
          new KafkaShareConsumer<>(
              settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
      member.setAcknowledgementCommitCallback((offsets, e) -> {
        failure.compareAndSet(null, e);
        offsets.values().forEach(all -> confirmed.addAndGet(all.size()));
        confirmedAtNanos.set(System.nanoTime());
      });
      member.subscribe(List.of(topic.name()));
      return member;
    }

    private boolean allAreAssigned(Admin admin) throws Exception {
      return admin
              .describeShareGroups(List.of(topic.name()))
              .all()
              .get()
              .get(topic.name())
              .members()
              .stream()
              .filter(member -> !member.assignment().topicPartitions().isEmpty())
              .count()
          == consumers;
    }

    /** The backlog grows with the span, and is the same for both brokers. */
    @Override
    Sample run(Duration span) throws Exception {
      return work(span.toMillis() * (isPerRecord ? 2 : 100));
    }

    private Sample work(long records) throws Exception {
      byte[] value = new byte[RECORD_BYTES];
      for (long i = 0; i < records; i++) {
        var unused =
            producer.send(
                new ProducerRecord<>(topic.name(), value),
                (stored, e) -> failure.compareAndSet(null, e));
      }
      producer.flush();
      produced += records;
      double cpuBefore = serving.cpuSeconds();
      long begun = System.nanoTime();
      Clients.runAll(
          members.stream().<Callable<Void>>map(member -> () -> consume(member, begun)).toList());
      double cpuSeconds = serving.cpuSeconds() - cpuBefore;
      if (delivered.get() != produced) {
        throw new IOException(
            "%d records were delivered, expected %d".formatted(delivered.get(), produced));
      }
      return new Sample()
          .with(CPU, cpuSeconds * 1e6 / (double) records)
          .with(RATE, (double) records * 1e9 / (double) (confirmedAtNanos.get() - begun));
    }

    private Void consume(KafkaShareConsumer<byte[], byte[]> member, long begun) throws IOException {
      while (confirmed.get() < produced) {
        if (failure.get() != null || System.nanoTime() - begun > PATIENCE.toNanos()) {
          throw new IOException(
              "%d of %d records were acknowledged".formatted(confirmed.get(), produced),
              failure.get());
        }
        ConsumerRecords<byte[], byte[]> records = member.poll(POLL);
        delivered.addAndGet(records.count());
        if (isPerRecord) {
          for (ConsumerRecord<byte[], byte[]> record : records) {
            member.acknowledge(record, AcknowledgeType.ACCEPT);
            member.commitSync();
          }
        }
      }
      return null;
    }

    @Override
    public void close() throws IOException {
      members.forEach(KafkaShareConsumer::close);
      producer.close();
      topic.delete();
      super.close();
    }
  }
}
