package io.tidelog.cluster.fetch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.node.Parts;
import io.tidelog.cluster.Firewall;
import io.tidelog.cluster.TimeAhead;
import io.tidelog.cluster.net.HostNames;
import io.tidelog.testkit.security.TestAuthority;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.auth.callback.UnsupportedCallbackException;
import org.apache.kafka.clients.ClientUtils;
import org.apache.kafka.clients.HostResolver;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.security.authenticator.SaslClientCallbackHandler;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.LogContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LeaderConnectionTest {
  private static final short VERSION = 12;
  private static final String LOGIN =
      "org.apache.kafka.common.security.plain.PlainLoginModule required ";

  private final ExecutorService thread = Executors.newSingleThreadExecutor();
  private final TimeAhead time = new TimeAhead();
  private HostResolver names = HostNames.SYSTEM;

  /** Counts how often the client is asked for its password. */
  public static final class CountedLogins extends SaslClientCallbackHandler {
    static final AtomicInteger COUNT = new AtomicInteger();

    @Override
    public void handle(Callback[] callbacks) throws UnsupportedCallbackException {
      if (Arrays.stream(callbacks).anyMatch(PasswordCallback.class::isInstance)) {
        COUNT.incrementAndGet();
      }
      super.handle(callbacks);
    }
  }

  @AfterEach
  void stopThread() {
    thread.shutdown();
  }

  private LeaderConnection connection(Map<String, String> security) throws IOException {
    Map<String, String> all = new HashMap<>(security);
    all.put("bootstrap.servers", "127.0.0.1:1"); // Required, and not used.
    return new LeaderConnection(
        "test",
        () ->
            ClientUtils.createChannelBuilder(
                new AdminClientConfig(all), Time.SYSTEM, new LogContext()),
        new FetchSettings(1, 0, 1, 1 << 20, 1 << 20, 10, 600_000, -1, 2 << 20),
        names,
        time);
  }

  private static Node at(int port) {
    return new Node(1, "127.0.0.1", port);
  }

  private static ServerSocket listen() throws IOException {
    return new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"));
  }

  @Test
  void it_logs_in_over_tls_and_again_before_the_session_expires(@TempDir Path root)
      throws Exception {
    TestAuthority authority = new TestAuthority("CN=cluster");
    Path keys = authority.issue("CN=localhost").writeKeyStore(root.resolve("key.p12"), "PKCS12");
    Path trust = authority.writeTrustStore(root.resolve("trust.p12"), "PKCS12");
    Map<String, String> server =
        Map.of(
            "log.dirs",
            root.resolve("data").toString(),
            "listeners",
            "SASL_SSL://127.0.0.1:0",
            "sasl.enabled.mechanisms",
            "PLAIN",
            "listener.name.sasl_ssl.plain.sasl.jaas.config",
            LOGIN + "user_node=\"secret\";",
            "connections.max.reauth.ms",
            "3600000",
            "ssl.keystore.location",
            keys.toString(),
            "ssl.keystore.password",
            TestAuthority.PASSWORD);
    Map<String, String> client = new HashMap<>();
    client.put("security.protocol", "SASL_SSL");
    client.put("sasl.mechanism", "PLAIN");
    client.put("sasl.client.callback.handler.class", CountedLogins.class.getName());
    client.put("ssl.truststore.location", trust.toString());
    client.put("ssl.truststore.password", TestAuthority.PASSWORD);
    client.put("sasl.jaas.config", LOGIN + "username=\"node\" password=\"secret\";");
    // Larger than a TLS record and than the first buffer, in both directions.
    MetadataRequestData request = new MetadataRequestData().setAllowAutoTopicCreation(false);
    for (int i = 0; i < 1000; i++) {
      request
          .topics()
          .add(new MetadataRequestData.MetadataRequestTopic().setName("x".repeat(200) + i));
    }

    try (Broker broker = Broker.start(BrokerSettings.of(server))) {
      try (LeaderConnection connection = connection(client);
          Firewall firewall = new Firewall(broker.port())) {
        // The connection stays in use, because an idle one is replaced.
        int minutes = 0;
        for (; minutes < 60 && CountedLogins.COUNT.get() < 2; minutes += 2) {
          ApiMessage response = connection.call(at(firewall.port()), request, VERSION, () -> false);
          assertThat(((MetadataResponseData) response).topics()).hasSize(1000);
          time.advance(Duration.ofMinutes(2));
        }
        assertThat(minutes).isGreaterThan(30);
        assertThat(CountedLogins.COUNT).hasValue(2);
        assertThat(firewall.connections()).isOne();
      }
      client.put("sasl.jaas.config", LOGIN + "username=\"node\" password=\"wrong\";");
      try (LeaderConnection connection = connection(client)) {
        assertThatThrownBy(() -> connection.call(at(broker.port()), request, VERSION, () -> false))
            .isInstanceOf(IOException.class)
            .hasMessageContaining("Authentication failed");
      }
    }
  }

  @Test
  void it_tries_each_address_and_replaces_a_connection_that_was_idle(@TempDir Path root)
      throws Exception {
    InetAddress[] addresses = {
      InetAddress.getByName("127.0.0.2"), InetAddress.getByName("127.0.0.1")
    };
    names = name -> addresses;
    Map<String, String> server =
        Map.of("log.dirs", root.toString(), "listeners", "PLAINTEXT://127.0.0.1:0");
    try (Broker broker = Broker.start(BrokerSettings.of(server));
        Firewall firewall = new Firewall(broker.port());
        LeaderConnection connection = connection(Map.of())) {
      Node leader = new Node(1, "127.0.0.2", firewall.port());
      connection.call(leader, new MetadataRequestData(), VERSION, () -> false);

      time.advance(Duration.ofSeconds(240));
      connection.call(leader, new MetadataRequestData(), VERSION, () -> false);

      assertThat(firewall.connections()).isEqualTo(2);
    }
  }

  private Future<ApiMessage> call(
      LeaderConnection connection, ServerSocket server, AtomicBoolean isObsolete) {
    return thread.submit(() ->
        connection.call(
            at(server.getLocalPort()), new MetadataRequestData(), VERSION, isObsolete::get));
  }

  @Test
  void a_request_without_a_response_ends_when_it_is_obsolete_or_cancelled() throws Exception {
    try (ServerSocket server = listen();
        LeaderConnection connection = connection(Map.of())) {
      AtomicBoolean isObsolete = new AtomicBoolean();
      Future<ApiMessage> first = call(connection, server, isObsolete);
      try (Socket silent = server.accept()) {
        assertThat(silent.getInputStream().read()).isZero();
        isObsolete.set(true);
        connection.wakeUp();

        assertThat(first.get()).isNull();
        assertThat(silent.getInputStream().readAllBytes()).isNotEmpty();
      }

      Future<ApiMessage> second = call(connection, server, new AtomicBoolean());
      try (Socket silent = server.accept()) {
        assertThat(silent.getInputStream().read()).isZero();
        connection.cancel();

        assertThatThrownBy(second::get).hasMessageContaining("cancelled");
      }
    }
  }

  @Test
  void an_abandoned_first_request_does_not_change_the_address() throws Exception {
    InetAddress other = InetAddress.getByName("127.0.0.2");
    InetAddress[] addresses = {InetAddress.getByName("127.0.0.1"), other};
    names = name -> addresses;
    try (ServerSocket server = listen();
        Parts sockets = new Parts();
        LeaderConnection connection = connection(Map.of())) {
      sockets.add(new ServerSocket(server.getLocalPort(), 1, other));
      server.setSoTimeout(20_000);
      for (int i = 0; i < 2; i++) {
        Future<ApiMessage> call = call(connection, server, new AtomicBoolean(true));
        try (Socket silent = server.accept()) {
          assertThat(silent.getInputStream().read()).isZero();
          connection.wakeUp();

          assertThat(call.get()).isNull();
        } catch (SocketTimeoutException e) {
          connection.cancel(); // Otherwise closing it would wait for the call.
          throw e;
        }
      }
    }
  }

  @Test
  void a_response_above_the_limit_is_rejected_unread() throws Exception {
    try (ServerSocket server = listen();
        LeaderConnection connection = connection(Map.of())) {
      Future<ApiMessage> call = call(connection, server, new AtomicBoolean());
      try (Socket peer = server.accept()) {
        new DataOutputStream(peer.getOutputStream()).writeInt(Integer.MAX_VALUE);

        assertThatThrownBy(call::get)
            .hasCauseInstanceOf(IOException.class)
            .hasMessageContaining("larger than 2097152");
      }
    }
  }
}
