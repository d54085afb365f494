package io.tidelog.bench.load;

import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Sample;
import io.tidelog.bench.run.Load;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.run.Subject;
import io.tidelog.bench.server.RunningServer;
import io.tidelog.bench.wire.EndOffsets;
import io.tidelog.bench.wire.Payload;
import io.tidelog.bench.wire.Topic;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * Four Java producers commit transactions of ten 1 KiB records to one partition, as fast as they
 * can.
 */
public final class JavaTransactions implements Load.OfRequests {
  private static final Figure CPU = Figure.of("broker CPU", "us/transaction").atMost(0.33);
  private static final Figure RATE = Figure.of("throughput", "transactions/s");
  private static final int PRODUCERS = 4;
  private static final int RECORDS = 10;

  @Override
  public String name() {
    return "transactions";
  }

  @Override
  public List<Figure> figures() {
    return List.of(CPU, RATE);
  }

  @Override
  public Subject on(RunningServer server, Plan plan) throws Exception {
    Serving serving = Serving.of(server, plan);
    return new Running(serving, serving.topic(1));
  }

  private static final class Running extends ServedSubject {
    private final Topic topic;
    private final List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>();
    private final byte[] value = Payload.ONE_KIB.value(new Random(1));
    private long offsets;

    Running(Serving serving, Topic topic) {
      super(serving);
      this.topic = topic;
      for (int i = 0; i < PRODUCERS; i++) {
        var producer =
            JavaClients.producer(topic, Map.of("transactional.id", topic.name() + "-" + i));
        producers.add(producer);
        producer.initTransactions();
      }
    }

    @Override
    Sample run(Duration span) throws Exception {
      List<Callable<Long>> clients =
          producers.stream().map(each -> Clients.repeat(span, number -> commit(each))).toList();
      pageCache.touch();
      double before = serving.cpuSeconds();
      long begun = System.nanoTime();
      long transactions = Clients.runAll(clients).stream().mapToLong(count -> count).sum();
      double seconds = (System.nanoTime() - begun) / 1e9;
      // A commit returns before its marker is written.
      offsets += transactions * (RECORDS + 1);
      EndOffsets.awaitAll(serving.server(), topic, offsets);
      double cpuSeconds = serving.cpuSeconds() - before;
      pageCache.used(transactions * RECORDS * value.length);
      return new Sample()
          .with(CPU, cpuSeconds * 1e6 / transactions)
          .with(RATE, transactions / seconds);
    }

    private void commit(KafkaProducer<byte[], byte[]> producer) {
      producer.beginTransaction();
      for (int i = 0; i < RECORDS; i++) {
        producer.send(new ProducerRecord<>(topic.name(), value));
      }
      // The commit flushes too, but the client's sender can pick up EndTxn before it sees the
      // batch.
      producer.flush();
      // Throws if a record was not acknowledged.
      producer.commitTransaction();
    }

    @Override
    public void close() throws IOException {
      producers.forEach(KafkaProducer::close);
      topic.delete();
      super.close();
    }
  }
}
