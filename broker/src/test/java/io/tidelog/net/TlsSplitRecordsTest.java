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

  private ScriptedConnection connect() throws IOException {
    return new ScriptedConnection(server.security(), same -> same, dispatched::add);
  }

  /** In TLS 1.3, the client's last message stays in the buffer to leave with the first request. */
  private void handshake(ScriptedConnection connection, String version, int pieceBytes)
      throws Exception {
    client = SecureServer.AUTHORITY.clientContext(null).createSSLEngine();
    client.setUseClientMode(true);
    client.setEnabledProtocols(new String[] {version});
    client.beginHandshake();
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
