package io.tidelog.it.hostile;

import static io.tidelog.it.hostile.Wire.PATIENT_MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.testkit.Ports;
import io.tidelog.testkit.kafka.RawClient;
import io.tidelog.testkit.kafka.TestClients;
import io.tidelog.testkit.security.TestAuthority;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import javax.net.SocketFactory;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The default limits of a node with 256 MiB of heap do not harm an ordinary user's heavy use. */
@Tag("long")
class HeavyUseIT {
  private static final String IN = "user-in";
  private static final String OUT = "user-out";
  private static final int PARTITIONS = 48;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path root;

  private final Queue<Wire> wires = new ConcurrentLinkedQueue<>();
  private Nodes nodes;
  private int port;

  @BeforeEach
  void create() throws IOException {
    nodes = new Nodes(root, 1);
    port = nodes.all().get(0).broker();
  }

  @AfterEach
  void stop() throws IOException {
    nodes.close();
    wires.forEach(Wire::close);
    assertThat(LogCheck.faultsOf(nodes.logFile(nodes.all().get(0)), Duration.ZERO)).isEmpty();
  }

  private void start(int descriptors, Map<String, String> settings) throws Exception {
    nodes.start(descriptors, settings);
    try (Admin admin = Admin.create(nodes.client(Nodes.ADMIN))) {
      for (ResourceType type :
          List.of(ResourceType.TOPIC, ResourceType.GROUP, ResourceType.TRANSACTIONAL_ID)) {
        admin.createAcls(List.of(Bystanders.allow(Nodes.USER, type))).all().get();
      }
      for (String topic : List.of(IN, OUT)) {
        admin.createTopics(List.of(new NewTopic(topic, PARTITIONS, (short) 1))).all().get();
      }
    }
  }

  private Wire logIn(String user, int receiveBytes) throws IOException {
    Wire wire = new Wire(port, receiveBytes, PATIENT_MS);
    wires.add(wire);
    wire.logIn(user, PATIENT_MS);
    return wire;
  }

  private KafkaProducer<String, String> producer() {
    return TestClients.producer(nodes.client(Nodes.USER));
  }

  /** No connection is retried, so the test fails if the node closes one. */
  @Test
  void five_thousand_connections_log_in_200_at_a_time_and_all_are_served() throws Exception {
    start(12_000, Map.of());
    Callable<Wire> client = () -> logIn(Nodes.USER, 0);
    ExecutorService threads = Executors.newFixedThreadPool(200);
    try {
      for (Future<Wire> connected : threads.invokeAll(Collections.nCopies(5_000, client))) {
        AbstractResponse response =
            connected.get().call(new MetadataRequestData().setTopics(null), 12, PATIENT_MS);
        assertThat(((MetadataResponseData) response.data()).topics().find(IN)).isNotNull();
      }
    } finally {
      threads.shutdownNow();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_slow_consumer_of_large_batches_outlasts_connections_that_do_not_read(boolean usesTls)
      throws Exception {
    TestAuthority authority = new TestAuthority("CN=Test CA");
    int tlsPort = Ports.free();
    start(
        1_024,
        Map.of(
            "listeners",
            "CLIENTS://" + Nodes.loopback(port) + ",SASL_SSL://" + Nodes.loopback(tlsPort),
            "listener.security.protocol.map",
            "CLIENTS:SASL_PLAINTEXT,SASL_SSL:SASL_SSL",
            "listener.name.sasl_ssl.plain.sasl.jaas.config",
            Nodes.serverJaas(),
            "ssl.keystore.type",
            "PEM",
            "ssl.keystore.location",
            authority.issue("CN=node").writeKeyStore(root.resolve("node.pem"), "PEM").toString()));
    String value = "v".repeat(1_000_000);
    try (KafkaProducer<String, String> producer = producer()) {
      for (int i = 0; i < 30; i++) {
        producer.send(new ProducerRecord<>(IN, 0, null, value)).get();
      }
    }
    SocketFactory sockets =
        usesTls ? authority.clientContext(null).getSocketFactory() : SocketFactory.getDefault();
    try (Socket socket = sockets.createSocket()) {
      socket.setReceiveBufferSize(64 << 10);
      socket.setSoTimeout(PATIENT_MS);
      socket.connect(
          new InetSocketAddress(InetAddress.getLoopbackAddress(), usesTls ? tlsPort : port));
      DataInputStream in = new DataInputStream(socket.getInputStream());
      for (ApiMessage step : RawClient.plainLogin(Nodes.USER, Nodes.PASSWORD)) {
        socket.getOutputStream().write(Utils.toArray(RawClient.framed(step, 1)));
        in.skipNBytes(in.readInt());
      }
      FetchRequestData.FetchTopic topic = new FetchRequestData.FetchTopic().setTopic(IN);
      topic.partitions().add(new FetchRequestData.FetchPartition().setPartitionMaxBytes(50 << 20));
      FetchRequestData fetch = new FetchRequestData().setTopics(List.of(topic));
      socket.getOutputStream().write(Utils.toArray(RawClient.framed(fetch, 12)));

      ByteBuffer response = ByteBuffer.allocate(in.readInt());
      await()
          .atMost(Duration.ofMinutes(2))
          .pollInSameThread()
          .pollInterval(Duration.ofMillis(100))
          .until(() -> {
            leaveALargeResponseUnread();
            byte[] piece = new byte[Math.min(response.remaining(), 400_000)];
            in.readFully(piece);
            return !response.put(piece).hasRemaining();
          });

      FetchResponseData data =
          (FetchResponseData)
              AbstractResponse.parseResponse(response.flip(), RawClient.header(fetch, 12)).data();
      assertThat(FetchResponse.recordsOrFail(data.responses().get(0).partitions().get(0)).batches())
          .hasSize(30)
          .allMatch(batch -> batch.isValid());
    }
    assertThat(nodes.log(nodes.all().get(0))).contains("tidelog.max.connection.memory.bytes");
  }

  /** The response names each denied topic again. */
  private void leaveALargeResponseUnread() throws IOException {
    List<DescribeConfigsResource> topics =
        IntStream.range(0, 200)
            .mapToObj(i -> i + "x".repeat(30_000))
            .map(name ->
                new DescribeConfigsResource().setResourceType((byte) 2).setResourceName(name))
            .toList();
    Wire wire = logIn(Nodes.GUEST, 4_096);
    try {
      wire.write(
          RawClient.framed(new DescribeConfigsRequestData().setResources(topics), 4), PATIENT_MS);
    } catch (IOException closed) {
      wire.close();
    }
  }

  /** Each thread has a transactional producer, and each of them writes to every partition. */
  @Test
  void a_streams_application_with_24_producers_copies_each_record_exactly_once() throws Exception {
    start(1_024, Map.of());
    List<String> values = IntStream.range(0, 10_000).mapToObj(Integer::toString).toList();
    try (KafkaProducer<String, String> producer = producer()) {
      for (int i = 0; i < values.size(); i++) {
        var unused =
            producer.send(new ProducerRecord<>(IN, i % PARTITIONS, values.get(i), values.get(i)));
      }
    }
    Properties settings = new Properties();
    settings.putAll(nodes.client(Nodes.USER));
    settings.put(StreamsConfig.APPLICATION_ID_CONFIG, "user-copy");
    settings.put(StreamsConfig.STATE_DIR_CONFIG, root.resolve("state").toString());
    settings.put(StreamsConfig.PROCESSING_GUARANTEE_CONFIG, StreamsConfig.EXACTLY_ONCE_V2);
    settings.put(StreamsConfig.NUM_STREAM_THREADS_CONFIG, 24);
    settings.put(StreamsConfig.DEFAULT_KEY_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
    settings.put(StreamsConfig.DEFAULT_VALUE_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
    settings.put("processing.exception.handler.global.enabled", true);
    StreamsBuilder builder = new StreamsBuilder();
    builder.stream(IN).to(OUT);
    Map<String, Object> reading = nodes.client(Nodes.USER);
    reading.put("group.id", "user-reader");
    reading.put("isolation.level", "read_committed");
    reading.put("auto.offset.reset", "earliest");
    List<String> copied = new ArrayList<>();
    try (KafkaStreams streams = new KafkaStreams(builder.build(), settings);
        KafkaConsumer<String, String> reader = TestClients.consumer(reading)) {
      streams.start();
      reader.subscribe(List.of(OUT));
      await()
          .atMost(Duration.ofMinutes(2))
          .pollInSameThread()
          .until(() -> {
            reader.poll(Duration.ofMillis(200)).forEach(record -> copied.add(record.value()));
            return copied.size() >= values.size();
          });
      assertThat(streams.metadataForLocalThreads()).hasSize(24);
    }
    assertThat(copied.stream().sorted().toList()).isEqualTo(values.stream().sorted().toList());
  }
}
