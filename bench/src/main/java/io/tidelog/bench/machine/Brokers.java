package io.tidelog.bench.machine;

import io.tidelog.bench.server.RunningServer;
import io.tidelog.bench.server.Server;
import io.tidelog.bench.server.ThreeNodes;
import io.tidelog.testkit.KafkaNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** One node or three, and their Java clients. Closing it kills the nodes. */
public final class Brokers implements AutoCloseable {
  private static final int TIMEOUT_MS = 180_000;
  private static final Map<String, String> REPLICATED =
      Map.of(
          "offsets.topic.replication.factor", "3",
          "transaction.state.log.replication.factor", "3",
          "transaction.state.log.min.isr", "2",
          "min.insync.replicas", "2");

  private final List<RunningServer> nodes;
  private final String bootstrap;
  private final Admin admin;
  private final List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>();

  private Brokers(List<RunningServer> nodes) {
    this.nodes = nodes;
    this.bootstrap =
        nodes.stream().map(node -> "127.0.0.1:" + node.port()).collect(Collectors.joining(","));
    this.admin =
        Admin.create(Map.of("bootstrap.servers", bootstrap, "default.api.timeout.ms", TIMEOUT_MS));
  }

  /**
   * @param program Tidelog or Kafka, with a change to its settings
   */
  public static Brokers start(
      Function<UnaryOperator<KafkaNode>, Server> program, boolean isCluster, Path directory)
      throws IOException, InterruptedException {
    if (!isCluster) {
      return new Brokers(
          List.of(RunningServer.startNew(program.apply(UnaryOperator.identity()), directory)));
    }
    ThreeNodes three =
        ThreeNodes.start(
            member -> program.apply(node -> member.apply(node).with(REPLICATED)), directory);
    return new Brokers(ThreeNodes.IDS.stream().map(three::node).toList());
  }

  public Admin admin() {
    return admin;
  }

  String bootstrap() {
    return bootstrap;
  }

  String address(int node) {
    return "127.0.0.1:" + nodes.get(node - 1).port();
  }

  Map<String, String> durableTopic() {
    return nodes.get(0).server().durableTopic();
  }

  /** A producer with the defaults but for these configs. It is closed with the brokers. */
  public KafkaProducer<byte[], byte[]> producer(Map<String, Object> configs) {
    Map<String, Object> all = new HashMap<>(configs);
    all.put("bootstrap.servers", bootstrap);
    producers.add(new KafkaProducer<>(all, new ByteArraySerializer(), new ByteArraySerializer()));
    return producers.get(producers.size() - 1);
  }

  /** A consumer with the defaults but for these configs. The caller closes it. */
  public KafkaConsumer<byte[], byte[]> consumer(Map<String, Object> configs) {
    Map<String, Object> all = new HashMap<>(configs);
    all.put("bootstrap.servers", bootstrap);
    return new KafkaConsumer<>(all, new ByteArrayDeserializer(), new ByteArrayDeserializer());
  }

  /** Returns when each partition has one record on every node. */
  void create(String topic, int partitions, Map<String, String> configs) throws Exception {
    createEmpty(topic, partitions, configs);
    // Not idempotent, because Kafka can reject a first batch for good while it creates a partition.
    writeToEach(producer(Map.of("enable.idempotence", false)), topic, partitions, new byte[1]);
  }

  /** Creates a topic with a replica on every node, and does not wait until it is served. */
  public void createEmpty(String topic, int partitions, Map<String, String> configs)
      throws Exception {
    long deadlineNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MS);
    while (admin.describeCluster().nodes().get().size() < nodes.size()
        && System.nanoTime() < deadlineNs) {
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
    }
    NewTopic wanted = new NewTopic(topic, partitions, (short) nodes.size()).configs(configs);
    admin.createTopics(List.of(wanted)).all().get();
  }

  /** Sends one record to each partition, and waits for the acknowledgements. */
  static void writeToEach(
      KafkaProducer<byte[], byte[]> producer, String topic, int partitions, byte[] value)
      throws Exception {
    List<Future<RecordMetadata>> sent = new ArrayList<>();
    for (int partition = 0; partition < partitions; partition++) {
      sent.add(producer.send(new ProducerRecord<>(topic, partition, null, value)));
    }
    for (Future<RecordMetadata> record : sent) {
      record.get();
    }
  }

  /** The CPU time of all nodes since they started. */
  double cpuSeconds() throws IOException {
    double sum = 0;
    for (RunningServer node : nodes) {
      node.requireAlive();
      sum += node.figures().cpuSeconds();
    }
    return sum;
  }

  /** The resident memory of the largest node. */
  double residentMiB() throws IOException {
    double largest = 0;
    for (RunningServer node : nodes) {
      largest = Math.max(largest, node.figures().residentMiB());
    }
    return largest;
  }

  @Override
  public void close() {
    producers.forEach(producer -> producer.close(Duration.ZERO));
    admin.close(Duration.ZERO);
    nodes.forEach(RunningServer::close);
  }
}
