package io.tidelog.net;

import static org.apache.kafka.common.security.auth.SecurityProtocol.SSL;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.protocol.Request;
import io.tidelog.testkit.CapturedLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The network may split records anywhere, or join them. A socket does that only by chance. */
class TlsSplitRecordsTest {
  private static SecureServer server;

  private final List<Request> dispatched = new ArrayList<>();
  private final ByteBuffer toBroker = ByteBuffer.allocate(256 << 10);
  private final ByteBuffer fromBroker = ByteBuffer.allocate(256 << 10);
  private SSLEngine client;

  @BeforeAll
  static void start() throws IOException {
    server = new SecureServer(SSL, Map.of());
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @ParameterizedTest
  @CsvSource({
    "TLSv1.3, 1, 10",
    "TLSv1.3, 7, 100",
    "TLSv1.3, 5000, 30000",
    "TLSv1.3, 200000, 30000",
    "TLSv1.2, 3, 10",
    "TLSv1.2, 200000, 30000"
  })
  void the_handshake_and_the_requests_behind_it_arrive_in_pieces_of_any_size(
      String version, int pieceBytes, int nameLength) throws Exception {
    try (ScriptedConnection connection = connect()) {
      handshake(connection, version, pieceBytes);
      List<String> names = List.of("a".repeat(nameLength), "b", "c".repeat(nameLength));
      for (String name : names) {
        wrapRequest(name);
      }
      deliver(connection, pieceBytes);

      assertThat(dispatched)
          .map(request -> TestServer.echoOf(request).clusterId())
          .isEqualTo(names);
    }
  }

  @Test
  void a_request_before_close_notify_is_served_and_the_connection_closes_without_a_warning()
      throws Exception {
    try (CapturedLog log = CapturedLog.start();
        ScriptedConnection connection = connect()) {
      handshake(connection, "TLSv1.3", toBroker.capacity());
      wrapRequest("last");
      client.closeOutbound();
      client.wrap(ByteBuffer.allocate(0), toBroker);
      deliver(connection, toBroker.capacity());
      connection.advanceMs(0);

      assertThat(dispatched).hasSize(1);
      assertThat(connection.isOpen()).isFalse();
      assertThat(log.linesWith("Closed the connection")).isEmpty();
    }
  }

  @Test
  void bytes_that_arrive_while_the_first_step_waits_for_a_worker_keep_their_order()
      throws Exception {
    try (ScriptedConnection connection = connect()) {
      startClient("TLSv1.3");
      client.wrap(ByteBuffer.allocate(0), toBroker);
      connection.toggleWorkers();
      deliver(connection, 4);
      connection.toggleWorkers();
      finishHandshake(connection, toBroker.capacity());
      wrapRequest("topic");
      deliver(connection, toBroker.capacity());

      assertThat(dispatched).hasSize(1);
    }
  }

  @Test
  void a_changed_record_closes_the_connection_with_one_line() throws Exception {
    try (CapturedLog log = CapturedLog.start();
        ScriptedConnection connection = connect()) {
      handshake(connection, "TLSv1.3", toBroker.capacity());
      wrapRequest("topic");
      int last = toBroker.position() - 1;
      toBroker.put(last, (byte) ~toBroker.get(last));
      deliver(connection, toBroker.capacity());

      assertThat(dispatched).isEmpty();
      assertThat(connection.isOpen()).isFalse();
      assertThat(log.linesWith("Closed the")).singleElement().asString().contains("TLS failed");
    }
  }

  /** At a key's limit, the JDK asks for an update after each record that was in flight. */
  @Test
  void a_key_update_for_each_record_in_flight_leaves_the_connection_open() throws Exception {
    try (ScriptedConnection connection = connect()) {
      handshake(connection, "TLSv1.3", toBroker.capacity());
      for (int i = 0; i < 200; i++) {
        wrapRequest("before");
      }
      for (int i = 0; i < 200; i++) {
        wrapKeyUpdate();
      }
      wrapRequest("after");
      deliver(connection, toBroker.capacity());
      for (int turns = 0; turns < 400 && connection.isOpen() && dispatched.size() <= 200; turns++) {
        connection.advanceMs(0);
      }

      assertThat(connection.isOpen()).isTrue();
      assertThat(dispatched).hasSize(201);
    }
  }

  /** A producer with acks=0 gets no response that could take the update along. */
  @Test
  void a_key_update_is_sent_without_waiting_for_a_response() throws Exception {
    try (ScriptedConnection connection = connect()) {
      handshake(connection, "TLSv1.3", toBroker.capacity());
      deliver(connection, toBroker.capacity());
      unwrapSent(connection);

      wrapKeyUpdate();
      deliver(connection, toBroker.capacity());

      assertThat(unwrapSent(connection)).isEqualTo(1);
      wrapRequest("after");
      deliver(connection, toBroker.capacity());
      assertThat(unwrapSent(connection)).as("the response, with the new key").isEqualTo(1);
    }
  }

  private void wrapKeyUpdate() throws IOException {
    client.beginHandshake();
    assertThat(client.wrap(ByteBuffer.allocate(0), toBroker).bytesProduced()).isPositive();
  }

  /** Returns the number of records. */
  private int unwrapSent(ScriptedConnection connection) throws IOException {
    int records = 0;
    for (fromBroker.put(connection.takeSent()).flip(); fromBroker.hasRemaining(); records++) {
      assertThat(client.unwrap(fromBroker, ByteBuffer.allocate(32 << 10)).getStatus())
          .isEqualTo(Status.OK);
    }
    fromBroker.clear();
    return records;
  }

  private ScriptedConnection connect() throws IOException {
    return new ScriptedConnection(server.security(), same -> same, dispatched::add);
  }

  /** In TLS 1.3, the client's last message stays in the buffer to leave with the first request. */
  private void handshake(ScriptedConnection connection, String version, int pieceBytes)
      throws Exception {
    startClient(version);
    finishHandshake(connection, pieceBytes);
  }

  private void startClient(String version) throws Exception {
    client = SecureServer.AUTHORITY.clientContext(null).createSSLEngine();
    client.setUseClientMode(true);
    client.setEnabledProtocols(new String[] {version});
    client.beginHandshake();
  }

  private void finishHandshake(ScriptedConnection connection, int pieceBytes) throws Exception {
    while (client.getHandshakeStatus() != HandshakeStatus.NOT_HANDSHAKING) {
      switch (client.getHandshakeStatus()) {
        case NEED_WRAP -> client.wrap(ByteBuffer.allocate(0), toBroker);
        case NEED_TASK -> client.getDelegatedTask().run();
        default -> {
          deliver(connection, pieceBytes);
          fromBroker.put(connection.takeSent()).flip();
          assertThat(client.unwrap(fromBroker, ByteBuffer.allocate(32 << 10)).getStatus())
              .isEqualTo(Status.OK);
          fromBroker.compact();
        }
      }
    }
  }

  private void wrapRequest(String topic) throws IOException {
    MetadataRequest request = TestServer.ask(topic);
    ByteBuffer body =
        request.serializeWithHeader(new RequestHeader(request.apiKey(), request.version(), "c", 1));
    ByteBuffer[] frame = {ByteBuffer.allocate(Integer.BYTES).putInt(0, body.remaining()), body};
    while (body.hasRemaining()) {
      assertThat(client.wrap(frame, toBroker).getStatus()).isEqualTo(Status.OK);
    }
  }

  private void deliver(ScriptedConnection connection, int pieceBytes) {
    toBroker.flip();
    while (toBroker.hasRemaining()) {
      byte[] piece = new byte[Math.min(pieceBytes, toBroker.remaining())];
      toBroker.get(piece);
      connection.receive(piece);
    }
    toBroker.clear();
  }
}
