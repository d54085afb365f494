package io.tidelog.net;

import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.security.auth.Authentication;
import io.tidelog.testkit.kafka.RawClient;
import io.tidelog.testkit.security.TestAuthority;
import io.tidelog.testkit.security.TestAuthority.Identity;
import java.io.Closeable;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.security.auth.SecurityProtocol;

/**
 * A {@link TestServer} with one loop, a certificate and two PLAIN users. Its Metadata response
 * names the client's principal.
 */
final class SecureServer implements Closeable {
  static final TestAuthority AUTHORITY = new TestAuthority("CN=Test CA");

  /** TestServer's name for its listener, whatever the protocol. */
  static final String PREFIX = "listener.name.plaintext.";

  private static final String LISTENER = "PLAINTEXT";
  private static final Identity BROKER = AUTHORITY.issue("CN=localhost");

  private final List<String> served = new CopyOnWriteArrayList<>();
  private final SecurityProtocol protocol;
  private final Authentication authentication;
  private final TestServer server;

  SecureServer(SecurityProtocol protocol, Map<String, String> more) throws IOException {
    this(protocol, more, Map.of());
  }

  SecureServer(
      SecurityProtocol protocol, Map<String, String> more, Map<ApiKeys, RequestHandler> others)
      throws IOException {
    Map<String, String> settings = new HashMap<>();
    settings.put("ssl.keystore.type", "PEM");
    settings.put("ssl.keystore.key", BROKER.keyPem());
    settings.put("ssl.keystore.certificate.chain", BROKER.certificatePem());
    settings.put("ssl.truststore.type", "PEM");
    settings.put("ssl.truststore.certificates", AUTHORITY.certificatePem());
    settings.put("sasl.enabled.mechanisms", "PLAIN");
    settings.put(PREFIX + "plain.sasl.jaas.config", SaslRequests.PLAIN_USERS);
    settings.put("connection.failed.authentication.delay.ms", "0");
    settings.putAll(more);
    Map<ApiKeys, RequestHandler> handlers = new HashMap<>(others);
    handlers.putIfAbsent(ApiKeys.METADATA, this::namePrincipal);
    this.protocol = protocol;
    authentication =
        Authentication.open(Map.of(LISTENER, protocol), settings, InstantSource.system());
    // A fixed send buffer, so that little data fills the socket.
    SocketTuning sockets = new SocketTuning(50, 64 << 10, SocketTuning.SYSTEM_DEFAULT);
    long receiveMemoryBytes =
        Long.parseLong(more.getOrDefault("queued.max.request.bytes", "67108864"));
    ListenerSecurity security = authentication.of(LISTENER);
    server =
        TestServer.start(
            handlers,
            net ->
                new NetSettings(
                    net.listen(),
                    LISTENER,
                    1,
                    net.limits().withReceiveMemoryBytes(receiveMemoryBytes),
                    sockets,
                    security),
            more);
  }

  /** Connects, with TLS if the listener has it. */
  RawClient connect() throws IOException, GeneralSecurityException {
    return connect(0);
  }

  RawClient connect(int receiveBufferBytes) throws IOException, GeneralSecurityException {
    RawClient client = server.connect(receiveBufferBytes);
    return protocol.name.endsWith("SSL") ? client.startTls(AUTHORITY.clientContext(null)) : client;
  }

  RawClient connectWithoutTls(int receiveBufferBytes) throws IOException {
    return server.connect(receiveBufferBytes);
  }

  /** The principal that the dispatcher sees for this client. */
  static String principalOf(RawClient client) throws IOException {
    return TestServer.echoed(client.call(TestServer.ask("who")));
  }

  /** The principal of every Metadata request that reached the dispatcher. */
  List<String> served() {
    return served;
  }

  /** Moves the loop's clock, and wakes the loop so that its timers run. */
  void advanceMs(long ms) throws IOException {
    server.advanceMs(ms);
    server.connect().close();
  }

  ListenerSecurity security() {
    return authentication.of(LISTENER);
  }

  TestServer server() {
    return server;
  }

  private void namePrincipal(Request request, Responder responder) {
    served.add(request.principal().toString());
    responder.complete(new MetadataResponseData().setClusterId(request.principal().toString()));
  }

  @Override
  public void close() {
    server.close();
    authentication.close();
  }
}
