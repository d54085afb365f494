package io.tidelog.cluster;

import static io.tidelog.cluster.Clients.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.ForwardingDisk;
import io.tidelog.disk.ForwardingFile;
import io.tidelog.disk.NioDisk;
import io.tidelog.replica.MetadataCache;
import io.tidelog.testkit.CapturedLog;
import io.tidelog.testkit.WatchedSyncs;
import io.tidelog.testkit.kafka.RawClient;
import io.tidelog.testkit.kafka.TestClients;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The data disk of the active controller's node hangs, and real threads wait in it. */
class HungDiskTest {
  private static final Map<String, String> SETTINGS =
      Map.of(
          "tidelog.disk.hang.timeout.ms",
          "500",
          "broker.heartbeat.interval.ms",
          "100",
          "replica.lag.time.max.ms",
          "600000");

  @TempDir Path root;

  private final CompletableFuture<Void> released = new CompletableFuture<>();
  private volatile int hung;
  private volatile Predicate<Path> holdsWritesOf = file -> false;

  @Test
  void the_client_of_a_blocked_append_is_disconnected_and_the_node_rejoins() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 3, SETTINGS);
        CapturedLog log = CapturedLog.start()) {
      int node = start(cluster);
      try (RawClient client = RawClient.connect("127.0.0.1:" + cluster.broker(node).port())) {
        FutureTask<AbstractResponse> blocked = new FutureTask<>(() -> client.call(produce(), 12));
        CompletableFuture<Void> reached = new CompletableFuture<>();
        try {
          holdsWritesOf = file -> file.toString().endsWith(".log") && reached.complete(null);
          new Thread(blocked).start();
          reached.get();
          hung = node;

          eventually().until(() -> image(cluster, node).cluster().broker(node).fenced());
          assertThat(state(cluster, node).isr).hasSize(2).contains(state(cluster, node).leader);
          assertThatThrownBy(blocked::get).hasRootCauseInstanceOf(EOFException.class);
        } finally {
          released.complete(null);
        }
      }
      eventually().until(() -> state(cluster, node).isr.length == 3);
      assertThat(Clients.values(cluster.bootstrap(), new TopicPartition("t", 0)))
          .containsExactly("before");
      assertThat(log.linesWith("Closed the connection")).noneMatch(line -> line.endsWith("null"));
    }
  }

  /** The blocked append holds the only event loop, and the lock that the high watermark needs. */
  @Test
  void a_blocked_leader_hands_over_when_its_followers_have_the_last_acknowledged_record()
      throws Exception {
    String login =
        "org.apache.kafka.common.security.plain.PlainLoginModule required username=a password=b user_a=b;";
    Map<String, String> settings = new HashMap<>(SETTINGS);
    settings.put("num.network.threads", "1");
    settings.put("listener.security.protocol.map", "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT");
    settings.put("sasl.enabled.mechanisms", "PLAIN");
    settings.put("sasl.mechanism.inter.broker.protocol", "PLAIN");
    settings.put("listener.name.plaintext.plain.sasl.jaas.config", login);
    try (TestCluster cluster = new TestCluster(root, 3, settings)) {
      startNodes(cluster);
      Map<String, Object> client = new HashMap<>();
      client.put("bootstrap.servers", cluster.address(2));
      client.put("security.protocol", "SASL_PLAINTEXT");
      client.put("sasl.mechanism", "PLAIN");
      client.put("sasl.jaas.config", login);
      try (Admin admin = Admin.create(client)) {
        NewTopic followed = new NewTopic("u", Map.of(0, List.of(2, 1)));
        admin
            .createTopics(List.of(new NewTopic("t", Map.of(0, List.of(1, 2, 3))), followed))
            .all()
            .get();
      }
      Map<String, Object> acks1 = new HashMap<>(client);
      acks1.putAll(Map.of("acks", "1", "retries", 0));
      Path led = cluster.directory(1).resolve("t-0");
      CompletableFuture<Void> reached = new CompletableFuture<>();
      try (KafkaProducer<String, String> producer = TestClients.producer(acks1)) {
        eventually()
            .until(() -> cluster.broker(1).internals().node().cache().find("u").isPresent());
        try {
          Predicate<Path> delaysFollowers =
              file -> {
                if (file.getParent().endsWith("t-0")
                    && file.toString().endsWith(".log")
                    && !file.startsWith(led)) {
                  reached.join(); // So no follower confirms the record before the leader blocks.
                }
                return false;
              };
          holdsWritesOf = delaysFollowers;
          producer.send(new ProducerRecord<>("t", "acknowledged")).get();
          holdsWritesOf =
              delaysFollowers.or(file ->
                  file.startsWith(led)
                      && file.toString().endsWith(".log")
                      && reached.complete(null));
          Future<?> unused = producer.send(new ProducerRecord<>("t", "blocked"));
          reached.get();
          hung = 1;

          // Until it leads, the successor could still fetch the released record.
          eventually().until(() -> leads(cluster, 2) || leads(cluster, 3));
        } finally {
          reached.complete(null);
          released.complete(null);
        }
      }
      eventually().until(() -> state(cluster, 1).isr.length == 3);
      try (KafkaConsumer<String, String> consumer = TestClients.consumer(client)) {
        TopicPartition partition = new TopicPartition("t", 0);
        consumer.assign(List.of(partition));
        consumer.seekToBeginning(List.of(partition));
        assertThat(TestClients.readToEnd(consumer, partition))
            .extracting(ConsumerRecord::value)
            .containsExactly("acknowledged");
      }
    }
  }

  @Test
  void clients_leave_a_node_whose_metadata_still_names_it_as_the_leader() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 3, SETTINGS)) {
      int node = start(cluster);
      String address = "127.0.0.1:" + cluster.broker(node).port();
      try (KafkaProducer<String, String> producer = Clients.producer(address, Map.of());
          KafkaConsumer<String, String> consumer =
              new KafkaConsumer<>(
                  Map.of("bootstrap.servers", address, "auto.offset.reset", "earliest"),
                  new StringDeserializer(),
                  new StringDeserializer())) {
        producer.send(new ProducerRecord<>("t", "connected")).get();
        consumer.assign(List.of(new TopicPartition("t", 0)));
        readTo(consumer, 2);
        try {
          hung = node;
          cluster.admin().createTopics(List.of(new NewTopic("blocks-the-metadata", 3, (short) 3)));
          eventually().until(() -> image(cluster, node).cluster().broker(node).fenced());

          producer.send(new ProducerRecord<>("t", "during")).get();

          readTo(consumer, 3);
        } finally {
          released.complete(null);
        }
      }
    }
  }

  /** A producer that stayed connected would ask only this broker for the new leader. */
  @Test
  void a_leader_that_has_handed_over_closes_the_connection_of_a_producer() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 3, SETTINGS)) {
      start(cluster);
      try (RawClient producer = deposeLeaderOf("t", cluster)) {
        assertThat(producer.errorOf(produce(), 12)).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
        assertThat(producer.isClosedByBroker()).isTrue();
        // A write that met a reset would make a client drop its unread responses, and repeat them.
        for (int pipelined = 0; pipelined < 3; pipelined++) {
          producer.send(produce(), 12);
        }
      } finally {
        released.complete(null);
      }
    }
  }

  /** Its state is outdated: a consumer would repeat records, or leave its group. */
  @Test
  void a_group_coordinator_that_has_handed_over_returns_not_coordinator() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 3, withOnePartitionOf("offsets.topic"))) {
      start(cluster);
      var offsets = Map.of(new TopicPartition("t", 0), new OffsetAndMetadata(1));
      cluster.admin().alterConsumerGroupOffsets("g", offsets).all().get();
      var fetch = new OffsetFetchRequestData().setGroupId("g").setTopics(null);
      var heartbeat = new HeartbeatRequestData().setGroupId("g").setMemberId("joined-since");

      try (RawClient client = deposeLeaderOf("__consumer_offsets", cluster)) {
        var fetched = (OffsetFetchResponseData) client.call(fetch, 7).data();
        assertThat(List.of(Errors.forCode(fetched.errorCode()), client.errorOf(heartbeat, 4)))
            .containsOnly(Errors.NOT_COORDINATOR);
      } finally {
        released.complete(null);
      }

      eventually().until(() -> !image(cluster, hung).cluster().broker(hung).fenced());
      var listed = cluster.admin().listConsumerGroupOffsets("g");
      assertThat(listed.partitionsToOffsetAndMetadata().get()).isEqualTo(offsets);
    }
  }

  @Test
  void a_coordinator_that_has_handed_over_lists_no_transactions() throws Exception {
    try (TestCluster cluster =
        new TestCluster(root, 3, withOnePartitionOf("transaction.state.log"))) {
      start(cluster);
      try (KafkaProducer<String, String> producer =
          Clients.producer(cluster.bootstrap(), Map.of("transactional.id", "id"))) {
        producer.initTransactions();
      }

      try (RawClient client = deposeLeaderOf("__transaction_state", cluster)) {
        AbstractResponse response = client.call(new ListTransactionsRequestData());
        assertThat(response.data()).isEqualTo(new ListTransactionsResponseData());
      } finally {
        released.complete(null);
      }
    }
  }

  private static Map<String, String> withOnePartitionOf(String prefix) {
    Map<String, String> settings = new HashMap<>(SETTINGS);
    settings.put(prefix + ".num.partitions", "1");
    settings.put(prefix + ".replication.factor", "3");
    return settings;
  }

  /** Returns a client of the former leader, whose metadata still names it as the leader. */
  private RawClient deposeLeaderOf(String topic, TestCluster cluster) throws IOException {
    eventually().until(() -> image(cluster, 1).topics().getTopic(topic) != null);
    hung = image(cluster, 1).topics().getTopic(topic).partitions().get(0).leader;
    cluster.admin().createTopics(List.of(new NewTopic("blocks-the-metadata", 3, (short) 3)));
    MetadataCache cache = cluster.broker(hung).internals().node().cache();
    eventually().until(() -> cache.find(topic).orElseThrow().hasDeposedLeader());
    return RawClient.connect("127.0.0.1:" + cluster.broker(hung).port());
  }

  private static void readTo(KafkaConsumer<String, String> consumer, long offset) {
    while (consumer.position(new TopicPartition("t", 0)) < offset) {
      consumer.poll(Duration.ofMillis(50));
    }
  }

  /** Returns the active controller, which also leads the topic. */
  private int start(TestCluster cluster) throws Exception {
    startNodes(cluster);
    int active = cluster.admin().describeMetadataQuorum().quorumInfo().get().leaderId();
    List<Integer> replicas = List.of(active, active % 3 + 1, (active + 1) % 3 + 1);
    cluster.admin().createTopics(List.of(new NewTopic("t", Map.of(0, replicas)))).all().get();
    try (KafkaProducer<String, String> producer = Clients.producer(cluster.bootstrap(), Map.of())) {
      producer.send(new ProducerRecord<>("t", "before")).get();
    }
    return active;
  }

  private void startNodes(TestCluster cluster) throws IOException {
    for (int node = 1; node <= 3; node++) {
      cluster.useDisk(node, diskOf(node));
    }
    cluster.start(1, 2, 3);
  }

  private Disk diskOf(int node) {
    return new ForwardingDisk(new WatchedSyncs(new NioDisk(), file -> holdIf(hung == node))) {
      private final AtomicLong writes = new AtomicLong();

      @Override
      public LongSupplier completedWrites(Path directory) {
        return () -> hung == node && !released.isDone() ? writes.get() : writes.incrementAndGet();
      }

      @Override
      public DiskFile create(Path file) throws IOException {
        return holding(super.create(file));
      }

      @Override
      public DiskFile open(Path file) throws IOException {
        return holding(super.open(file));
      }
    };
  }

  private DiskFile holding(DiskFile file) {
    return new ForwardingFile(file) {
      @Override
      public void write(ByteBuffer source, long position) throws IOException {
        holdIf(holdsWritesOf.test(path()));
        super.write(source, position);
      }
    };
  }

  private void holdIf(boolean hangs) {
    if (hangs) {
      released.join();
    }
  }

  private static MetadataImage image(TestCluster cluster, int hungNode) {
    return cluster.broker(hungNode % 3 + 1).internals().node().cache().image();
  }

  private static boolean leads(TestCluster cluster, int id) {
    var topic = cluster.broker(id).internals().node().cache().find("t").orElseThrow();
    return topic.partition(0).orElseThrow().isStillLeader();
  }

  private static PartitionRegistration state(TestCluster cluster, int hungNode) {
    return image(cluster, hungNode).topics().getTopic("t").partitions().get(0);
  }

  private static ProduceRequestData produce() {
    var partition =
        new PartitionProduceData()
            .setRecords(MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[1])));
    ProduceRequestData produce = new ProduceRequestData().setAcks((short) 1).setTimeoutMs(60_000);
    produce
        .topicData()
        .add(new TopicProduceData().setName("t").setPartitionData(List.of(partition)));
    return produce;
  }
}
