package io.tidelog.cluster.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.cluster.Firewall;
import io.tidelog.cluster.TimeAhead;
import io.tidelog.testkit.security.TestAuthority;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.ApiVersions;
import org.apache.kafka.clients.BootstrapConfiguration;
import org.apache.kafka.clients.ClientUtils;
import org.apache.kafka.clients.HostResolver;
import org.apache.kafka.clients.ManualMetadataUpdater;
import org.apache.kafka.clients.MetadataRecoveryStrategy;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.NetworkException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.LogContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RequestSenderTest {
  private static final int LONG_MS = 600_000;
  private static final String LOGIN =
      "org.apache.kafka.common.security.plain.PlainLoginModule required ";

  @TempDir Path root;
  private final Map<String, String> client = new HashMap<>();
  private final Metrics metrics = new Metrics();
  private final AtomicInteger wakeUps = new AtomicInteger();
  private final TimeAhead time = new TimeAhead();
  private HostResolver names = HostNames.SYSTEM;
  private int attemptMs = LONG_MS;

  @ParameterizedTest
  @ValueSource(strings = {"PLAINTEXT", "SSL"})
  void a_request_on_an_idle_connection_wakes_the_thread_only_for_its_response(String protocol)
      throws Exception {
    try (Broker broker = start(protocol, 0);
        RequestSender sender = sender(true)) {
      Node node = at(broker.port());
      // The first request connects, and a later one can come before the thread waits again.
      await()
          .atMost(1, TimeUnit.MINUTES)
          .pollInterval(20, TimeUnit.MILLISECONDS)
          .until(() -> {
            wakeUps.set(0);
            double requests = metric("request-total");
            sender.send(node, about(1), LONG_MS).get();
            return wakeUps.get() == 0 && metric("request-total") == requests + 1;
          });

      MetadataRequest.Builder tooNew = new MetadataRequest.Builder(List.of(), true, (short) 999);
      assertThatThrownBy(() -> sender.send(node, tooNew, LONG_MS).get(20, TimeUnit.SECONDS))
          .hasCauseInstanceOf(UnsupportedVersionException.class);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"PLAINTEXT", "SSL"})
  void each_of_several_callers_gets_its_own_responses_in_order(String protocol) throws Exception {
    try (Broker broker = start(protocol, 0);
        RequestSender sender = sender(true)) {
      IntStream.range(0, 3).parallel().forEach(caller -> sendInBursts(sender, at(broker.port())));
    }
  }

  private static void sendInBursts(RequestSender sender, Node node) {
    for (int round = 0; round < 30; round++) {
      // The large one is left to the thread, and is longer than a TLS record.
      List<Integer> sizes = round % 10 == 0 ? List.of(1, 500, 2) : List.of(1, 2, 3);
      List<Integer> received = new ArrayList<>();
      List<CompletableFuture<AbstractResponse>> sent = new ArrayList<>();
      sizes.forEach(topics -> sent.add(sender.send(node, about(topics), LONG_MS)));
      sent.get(sizes.size() - 1).join();
      sent.forEach(
          each -> received.add(((MetadataResponse) each.getNow(null)).data().topics().size()));
      assertThat(received).isEqualTo(sizes);
    }
  }

  @Test
  void a_login_that_expires_is_renewed_before_a_request() throws Exception {
    try (Broker broker = start("SASL_PLAINTEXT", 200);
        RequestSender sender = sender(true)) {
      await()
          .atMost(1, TimeUnit.MINUTES)
          .pollInterval(20, TimeUnit.MILLISECONDS)
          .until(() -> {
            // After its session has ended, the broker closes the connection instead.
            sender.send(at(broker.port()), about(1), LONG_MS).handle((ok, late) -> ok).get();
            return metric("successful-reauthentication-total") > 0;
          });
    }
  }

  @Test
  void a_request_without_a_response_fails_at_its_own_timeout() throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        RequestSender sender = sender(false)) {
      CompletableFuture<?> sent = sender.send(at(silent.getLocalPort()), about(1), 500);

      assertThatThrownBy(() -> sent.get(30, TimeUnit.SECONDS))
          .hasCauseInstanceOf(TimeoutException.class);
    }
  }

  @Test
  void an_attempt_ends_before_the_deadline() throws Exception {
    attemptMs = 200;
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        RequestSender sender = sender(false)) {
      CompletableFuture<?> sent = sender.send(at(silent.getLocalPort()), about(1), LONG_MS);

      assertThatThrownBy(() -> sent.get(30, TimeUnit.SECONDS))
          .hasCauseInstanceOf(TimeoutException.class);
    }
  }

  @Test
  void a_request_after_four_idle_minutes_takes_a_new_connection() throws Exception {
    try (Broker broker = start("PLAINTEXT", 0);
        Firewall firewall = new Firewall(broker.port());
        RequestSender sender = sender(true)) {
      Node node = at(firewall.port());
      for (int minute = 0; minute < 5; minute++) {
        time.advance(Duration.ofMinutes(1));
        sender.send(node, about(1), LONG_MS).get();
      }
      assertThat(firewall.connections()).as("in use").isOne();

      time.advance(Duration.ofSeconds(240));
      firewall.forget();

      assertThatThrownBy(
              () -> sender.send(node, about(1), LONG_MS, false).get(30, TimeUnit.SECONDS))
          .hasCauseInstanceOf(NetworkException.class);
      sender.send(node, about(1), LONG_MS).get(30, TimeUnit.SECONDS);
      assertThat(firewall.connections()).isEqualTo(2);
    }
  }

  @Test
  void one_request_tries_each_address_of_a_name() throws Exception {
    InetAddress[] addresses = {
      InetAddress.getByName("127.0.0.3"),
      InetAddress.getByName("127.0.0.2"),
      InetAddress.getByName("127.0.0.1")
    };
    names = name -> addresses;
    try (RequestSender sender = sender(true)) {
      Node node;
      try (Broker broker = start("PLAINTEXT", 0)) {
        node = new Node(1, "127.0.0.2", broker.port());
        sender.send(node, about(1), LONG_MS).get(30, TimeUnit.SECONDS);
      }

      for (int i = 0; i < 2; i++) {
        assertThatThrownBy(() -> sender.send(node, about(1), LONG_MS).get(30, TimeUnit.SECONDS))
            .hasCauseInstanceOf(NetworkException.class);
      }
    }
  }

  private static MetadataRequest.Builder about(int topics) {
    return new MetadataRequest.Builder(
        IntStream.range(0, topics).mapToObj(i -> "x".repeat(200) + i).toList(), false);
  }

  private static Node at(int port) {
    return new Node(1, "127.0.0.1", port);
  }

  private double metric(String name) {
    return (Double) metrics.metric(metrics.metricName(name, "node-metrics")).metricValue();
  }

  private Broker start(String protocol, long sessionMs) throws Exception {
    Map<String, String> server = new HashMap<>();
    server.put("log.dirs", root.resolve("data").toString());
    server.put("listeners", protocol + "://127.0.0.1:0");
    client.put("security.protocol", protocol);
    if (protocol.equals("SSL")) {
      TestAuthority authority = new TestAuthority("CN=cluster");
      Path keys = authority.issue("CN=localhost").writeKeyStore(root.resolve("key.p12"), "PKCS12");
      Path trust = authority.writeTrustStore(root.resolve("trust.p12"), "PKCS12");
      server.put("ssl.keystore.location", keys.toString());
      server.put("ssl.keystore.password", TestAuthority.PASSWORD);
      client.put("ssl.truststore.location", trust.toString());
      client.put("ssl.truststore.password", TestAuthority.PASSWORD);
    } else if (protocol.equals("SASL_PLAINTEXT")) {
      server.put("sasl.enabled.mechanisms", "PLAIN");
      server.put("listener.name.sasl_plaintext.plain.sasl.jaas.config", LOGIN + "user_a=\"b\";");
      server.put("connections.max.reauth.ms", String.valueOf(sessionMs));
      client.put("sasl.mechanism", "PLAIN");
      client.put("sasl.jaas.config", LOGIN + "username=\"a\" password=\"b\";");
    }
    return Broker.start(BrokerSettings.of(server));
  }

  private RequestSender sender(boolean asksForVersions) {
    client.put("bootstrap.servers", "127.0.0.1:1");
    LogContext log = new LogContext();
    SharedSelector selector =
        new SharedSelector(
            1 << 20,
            metrics,
            Time.SYSTEM,
            "node",
            ClientUtils.createChannelBuilder(new AdminClientConfig(client), Time.SYSTEM, log),
            log);
    NetworkClient network =
        new NetworkClient(
            selector,
            new ManualMetadataUpdater(),
            "test",
            1,
            50,
            50,
            -1,
            -1,
            LONG_MS,
            LONG_MS,
            LONG_MS,
            Time.SYSTEM,
            asksForVersions,
            new ApiVersions(),
            log,
            MetadataRecoveryStrategy.NONE,
            BootstrapConfiguration.DISABLED,
            false) {
          @Override
          public void wakeup() {
            wakeUps.incrementAndGet();
            super.wakeup();
          }
        };
    return new RequestSender(
        "sender",
        () -> new RequestSender.Client(network, selector, attemptMs),
        names,
        time,
        IllegalStateException::new);
  }
}
