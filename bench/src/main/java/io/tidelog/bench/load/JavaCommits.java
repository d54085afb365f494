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
import java.util.Set;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/** Four Java consumers, each in its own group, call {@code commitSync} as fast as they can. */
public final class JavaCommits implements Load.OfRequests {
  private static final Figure CPU = Figure.of("broker CPU", "us/commit").atMost(0.33);
  private static final Figure RATE = Figure.of("throughput", "commits/s");
  private static final int CONSUMERS = 4;

  @Override
  public String name() {
    return "offset-commits";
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
    private final TopicPartition partition;
    private final List<KafkaConsumer<byte[], byte[]>> consumers = new ArrayList<>();

    Running(Serving serving, Topic topic) {
      super(serving);
      this.topic = topic;
      this.partition = new TopicPartition(topic.name(), 0);
      for (int i = 0; i < CONSUMERS; i++) {
        var consumer =
            JavaClients.consumer(
                topic, Map.of("group.id", topic.name() + "-" + i, "enable.auto.commit", "false"));
        consumers.add(consumer);
        commit(consumer, 0);
      }
    }

    @Override
    Sample run(Duration span) throws Exception {
      List<Callable<Long>> clients =
          consumers.stream()
              .map(each -> Clients.repeat(span, offset -> commit(each, offset)))
              .toList();
      double before = serving.cpuSeconds();
      long begun = System.nanoTime();
      List<Long> counts = Clients.runAll(clients);
      double seconds = (System.nanoTime() - begun) / 1e9;
      double cpuSeconds = serving.cpuSeconds() - before;
      long commits = 0;
      for (int i = 0; i < CONSUMERS; i++) {
        long stored = consumers.get(i).committed(Set.of(partition)).get(partition).offset();
        if (stored != counts.get(i)) {
          throw new IOException("the committed offset is " + stored + ", not " + counts.get(i));
        }
        commits += stored;
      }
      return new Sample().with(CPU, cpuSeconds * 1e6 / commits).with(RATE, commits / seconds);
    }

    private void commit(KafkaConsumer<byte[], byte[]> consumer, long offset) {
      consumer.commitSync(Map.of(partition, new OffsetAndMetadata(offset)));
    }

    @Override
    public void close() throws IOException {
      consumers.forEach(KafkaConsumer::close);
      topic.delete();
      super.close();
    }
  }
}
