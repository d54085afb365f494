package io.tidelog.net;

import static io.tidelog.net.Await.await;
import static io.tidelog.net.SaslRequests.logIn;
import static io.tidelog.net.SecureServer.principalOf;
import static org.apache.kafka.common.security.auth.SecurityProtocol.SASL_PLAINTEXT;
import static org.apache.kafka.common.security.auth.SecurityProtocol.SASL_SSL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.storage.limit.Limit;
import io.tidelog.testkit.CapturedLog;
import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData.Coordinator;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.FindCoordinatorRequest;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** All that a real connection makes the node hold is in its account. */
class AccountTest {
  private static final String MEMORY = "tidelog.max.connection.memory.bytes";
  private static final String LOGIN_MEMORY = "tidelog.max.login.memory.bytes";

  /** Each key of a request gets about this many bytes of response. */
  private static final int BYTES_PER_KEY = 1_000_000;

  private final List<RawClient> clients = new ArrayList<>();
  private SecureServer server;

  @AfterEach
  void close() throws IOException {
    for (RawClient client : clients) {
      client.close();
    }
    server.close();
  }

  @ParameterizedTest
  @EnumSource(names = {"SASL_PLAINTEXT", "SASL_SSL"})
  void unread_responses_close_their_clients_connections_and_no_slow_reader_of_another(
      SecurityProtocol protocol) throws Exception {
    start(protocol, Map.of(MEMORY, "10000000"), AccountTest::respondAtLength);
    Limit memory = server.server().budgets().connectionMemoryBytes();
    RawClient slow = loggedIn("alice");
    slow.send(keys(3));
    await(() -> memory.used() > 0);
    server.advanceMs(5_000);

    try (CapturedLog log = CapturedLog.start()) {
      for (int i = 0; i < 8; i++) {
        loggedIn("bob").send(keys(3));
      }
      await(() -> memory.rejections() == 6);
      assertThat(log.linesWith(MEMORY)).singleElement().asString().contains("User:bob");
    }

    await(() -> memory.used() <= 10_000_000);
    assertThat(slow.receive().errorCounts()).containsOnlyKeys(Errors.NONE);
  }

  @Test
  void responses_count_while_they_wait_to_be_encoded() throws Exception {
    HeldRequests held = new HeldRequests();
    server = new SecureServer(SASL_PLAINTEXT, Map.of(), Map.of(ApiKeys.PRODUCE, held));
    Limit memory = server.server().budgets().connectionMemoryBytes();
    RawClient client = loggedIn("bob");
    ProduceResponseData response = new ProduceResponseData();
    for (int i = 0; i < 100; i++) {
      response.responses().add(new TopicProduceResponse().setName(i + "t".repeat(10_000)));
    }
    client.send(new ProduceRequest(new ProduceRequestData().setAcks((short) 1), (short) 9));
    client.send(new ProduceRequest(new ProduceRequestData().setAcks((short) 1), (short) 9));
    Responder first = held.take().answer();
    held.take().answer().complete(response);
    first.complete(response);

    await(() -> memory.used() > 2_000_000);
    client.receive();
    client.receive();

    await(() -> memory.used() == 0);
  }

  @Test
  void a_producer_above_its_share_waits_for_its_responses_and_is_not_closed() throws Exception {
    HeldRequests held = new HeldRequests();
    server =
        new SecureServer(SASL_PLAINTEXT, Map.of(MEMORY, "100000"), Map.of(ApiKeys.PRODUCE, held));
    ProduceRequestData wide = new ProduceRequestData().setAcks((short) -1);
    for (int i = 0; i < 60; i++) {
      wide.topicData().add(new ProduceRequestData.TopicProduceData().setName("topic" + i));
    }
    RawClient client = loggedIn("bob");
    for (int i = 0; i < 5; i++) {
      client.send(new ProduceRequest(wide, (short) 9));
    }
    await(() -> held.size() == 2);
    principalOf(loggedIn("alice"));
    assertThat(held.size()).isEqualTo(2);

    for (int i = 0; i < 5; i++) {
      held.take().answer().complete(new ProduceResponseData());
      client.receive();
    }
  }

  @Test
  void an_idle_connection_keeps_nothing_of_its_requests_and_responses() throws Exception {
    start(SASL_PLAINTEXT, Map.of(), AccountTest::respondAtLength);
    String longest = "n".repeat(Short.MAX_VALUE);
    ApiVersionsRequestData software =
        new ApiVersionsRequestData()
            .setClientSoftwareName(longest)
            .setClientSoftwareVersion(longest);
    loggedIn("bob").call(keys(1));
    long before = liveBytes();

    for (int i = 0; i < 100; i++) {
      RawClient client = loggedIn("bob");
      client.call(new ApiVersionsRequest(software, (short) 3));
      client.call(keys(1));
    }

    assertThat(liveBytes() - before).isLessThan(100 * 40_000);
  }

  @Test
  void a_request_counts_until_its_handler_responds_and_does_not_keep_its_connection()
      throws Exception {
    HeldRequests held = new HeldRequests();
    start(SASL_SSL, Map.of(), held);
    Limit memory = server.server().budgets().connectionMemoryBytes();
    RawClient client = loggedIn("bob");
    client.send(keys(100));
    HeldRequests.Held request = held.take();
    long counted = memory.used();
    assertThat(counted).isGreaterThan(100 * 512);
    WeakReference<Object> connection = new WeakReference<>(connectionOf(request.request()));

    client.vanish();
    await(() -> server.server().server().openConnections() == 0);
    assertThat(memory.used()).isCloseTo(counted, within(100L));
    await(() -> liveBytes() > 0 && connection.get() == null);
    request.answer().none();

    await(() -> memory.used() == 0);
  }

  @Test
  void a_request_that_never_gets_a_response_is_forgotten() throws Exception {
    HeldRequests held = new HeldRequests();
    start(SASL_PLAINTEXT, Map.of(), held);
    RawClient client = loggedIn("bob");
    client.send(keys(100));
    held.take();
    client.vanish();
    await(() -> server.server().server().openConnections() == 0);

    server.advanceMs(30_000);

    await(() -> server.server().budgets().connectionMemoryBytes().used() == 0);
  }

  @Test
  void incomplete_frames_before_a_login_take_none_of_the_receive_memory() throws Exception {
    start(SASL_PLAINTEXT, Map.of(LOGIN_MEMORY, "2000000"), AccountTest::respondAtLength);
    Limit memory = server.server().budgets().loginMemoryBytes();
    byte[] allButOneByte = ByteBuffer.allocate(4 + (512 << 10) - 1).putInt(512 << 10).array();

    for (int i = 0; i < 10; i++) {
      try {
        connect().sendBytes(allButOneByte);
      } catch (IOException evicted) {
        assertThat(memory.rejections()).isPositive();
      }
    }

    await(() -> memory.rejections() >= 7);
    assertThat(principalOf(loggedIn("alice"))).isEqualTo("User:alice");
    server.server().awaitReceiveMemory(0);
    await(() -> memory.used() <= 2_000_000);
  }

  @Test
  void incomplete_frames_of_one_user_leave_receive_memory_for_another() throws Exception {
    start(SASL_PLAINTEXT, Map.of("queued.max.request.bytes", "1048576"), TestServer::echo);
    byte[] allButOneByte = ByteBuffer.allocate(4 + 40_000 - 1).putInt(40_000).array();
    for (int i = 0; i < 40; i++) {
      loggedIn("bob").sendBytes(allButOneByte);
    }
    assertThat(server.server().events().awaitMemorySpent()).isTrue();

    RawClient alice = loggedIn("alice");
    alice.call(TestServer.ask("t".repeat(30_000)));

    assertThat(server.server().server().openConnections()).as("nobody was closed").isEqualTo(41);
  }

  @Test
  void tls_sessions_count_until_their_login_and_the_stalled_one_makes_room() throws Exception {
    start(SASL_SSL, Map.of(LOGIN_MEMORY, "1048576"), AccountTest::respondAtLength);
    Limit memory = server.server().budgets().loginMemoryBytes();
    RawClient finished = loggedIn("alice");
    RawClient oldest = awaitingLogin();
    server.advanceMs(5_000);
    while (memory.rejections() == 0) {
      awaitingLogin();
    }

    assertThat(clients).hasSizeLessThan(2 + 1048576 / TlsTransport.HANDSHAKE_BYTES + 2);
    assertThat(oldest.isClosedByBroker()).isTrue();
    assertThat(principalOf(finished)).isEqualTo("User:alice");
  }

  @Test
  void at_max_connections_a_stalled_login_makes_room_and_a_finished_one_does_not()
      throws Exception {
    start(SASL_PLAINTEXT, Map.of("max.connections", "2"), AccountTest::respondAtLength);
    RawClient finished = loggedIn("alice");
    RawClient silent = connect();

    RawClient newcomer = loggedIn("bob");

    assertThat(silent.isClosedByBroker()).isTrue();
    assertThat(principalOf(finished)).isEqualTo("User:alice");
    assertThat(principalOf(newcomer)).isEqualTo("User:bob");
  }

  private void start(SecurityProtocol protocol, Map<String, String> settings, RequestHandler keys)
      throws IOException {
    server = new SecureServer(protocol, settings, Map.of(ApiKeys.FIND_COORDINATOR, keys));
  }

  private RawClient connect() throws Exception {
    RawClient client = server.connect(32 << 10);
    clients.add(client);
    return client;
  }

  private RawClient loggedIn(String user) throws Exception {
    RawClient client = connect();
    assertThat(logIn(client, user).error()).isEqualTo(Errors.NONE);
    return client;
  }

  private RawClient awaitingLogin() throws Exception {
    RawClient client = connect();
    client.call(SaslRequests.handshake("PLAIN", 1));
    return client;
  }

  private static FindCoordinatorRequest keys(int count) {
    FindCoordinatorRequestData data = new FindCoordinatorRequestData();
    while (data.coordinatorKeys().size() < count) {
      data.coordinatorKeys().add("key");
    }
    return new FindCoordinatorRequest.Builder(data).build((short) 4);
  }

  private static void respondAtLength(Request request, Responder responder) {
    int keys = request.body(FindCoordinatorRequest.class).data().coordinatorKeys().size();
    Coordinator entry = new Coordinator().setKey("k".repeat(10_000));
    FindCoordinatorResponseData response = new FindCoordinatorResponseData();
    while (response.coordinators().size() < keys * BYTES_PER_KEY / 10_000) {
      response.coordinators().add(entry);
    }
    responder.complete(response);
  }

  private static Object connectionOf(Request request) {
    return ((Loop) request.loop())
        .selector().keys().stream()
            .map(key -> key.attachment())
            .filter(Connection.class::isInstance)
            .findFirst()
            .orElseThrow();
  }

  private static long liveBytes() {
    System.gc();
    return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
  }
}
