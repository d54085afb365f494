package io.tidelog.testkit.kafka;

import java.io.Closeable;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import javax.net.SocketFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.utils.Utils;

/**
 * A connection that sends any request at any version, without the retries and the routing of a
 * client library. It can also send illegal frames. Responses are matched to requests in order, and
 * one with another correlation id fails. Every wait for a response has a timeout. Not thread-safe.
 */
public final class RawClient implements Closeable {
  public static final int TIMEOUT_MS = 20_000;

  private static final int PATIENT_MS = 240_000;
  private static final String CLIENT_ID = "raw";

  private final Socket socket;
  private final DataInputStream in;
  private final OutputStream out;
  private final Deque<RequestHeader> awaiting = new ArrayDeque<>();
  private String clientId = CLIENT_ID;
  private int nextCorrelationId = 1;

  private RawClient(Socket socket) throws IOException {
    this.socket = socket;
    this.in = new DataInputStream(socket.getInputStream());
    this.out = socket.getOutputStream();
  }

  /** Connects to HOST:PORT. As {@link #over}, it waits long enough for a busy cluster. */
  public static RawClient connect(String address) throws IOException {
    return connect(address, SocketFactory.getDefault());
  }

  /** The same through these sockets, such as those of a TLS context. */
  public static RawClient connect(String address, SocketFactory sockets) throws IOException {
    return over(sockets.createSocket(Utils.getHost(address), Utils.getPort(address)));
  }

  /** Takes over a connected socket, and waits for minutes for each response. */
  public static RawClient over(Socket socket) throws IOException {
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(PATIENT_MS);
    return new RawClient(socket);
  }

  /** Sends one request to a port on loopback, over a connection of its own. */
  public static AbstractResponse callOnce(int port, AbstractRequest request) throws IOException {
    try (RawClient client = connect("127.0.0.1:" + port)) {
      return client.call(request);
    }
  }

  /** Connects to a broker that must respond within {@value #TIMEOUT_MS} ms. */
  public static RawClient connect(InetSocketAddress address) throws IOException {
    return connect(address, 0);
  }

  /** Connects with a receive buffer of about this size; 0 leaves it to the system. */
  public static RawClient connect(InetSocketAddress address, int receiveBufferBytes)
      throws IOException {
    Socket socket = new Socket();
    if (receiveBufferBytes > 0) {
      socket.setReceiveBufferSize(receiveBufferBytes);
    }
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(TIMEOUT_MS);
    socket.connect(address, TIMEOUT_MS);
    return new RawClient(socket);
  }

  /** Completes a TLS handshake on this connection; the result replaces this client. */
  public RawClient startTls(SSLContext context, String... protocols) throws IOException {
    SSLSocket tls =
        (SSLSocket)
            context.getSocketFactory().createSocket(socket, "localhost", socket.getPort(), true);
    if (protocols.length > 0) {
      tls.setEnabledProtocols(protocols);
    }
    try {
      tls.startHandshake();
    } catch (IOException e) {
      tls.close();
      throw e;
    }
    return new RawClient(tls);
  }

  /** Only after {@link #startTls}. */
  public SSLSocket tls() {
    return (SSLSocket) socket;
  }

  /** The client id of requests to come; may be null. */
  public RawClient as(String clientId) {
    this.clientId = clientId;
    return this;
  }

  /** The two requests of a login with SASL PLAIN. */
  public static List<ApiMessage> plainLogin(String user, String password) {
    byte[] token = String.join("\0", "", user, password).getBytes(StandardCharsets.UTF_8);
    return List.of(
        new SaslHandshakeRequestData().setMechanism("PLAIN"),
        new SaslAuthenticateRequestData().setAuthBytes(token));
  }

  /** Logs in with SASL PLAIN, and fails the test if the broker rejects the login. */
  public RawClient logIn(String user, String password) throws IOException {
    for (ApiMessage step : plainLogin(user, password)) {
      Errors error = errorOf(step, latestVersion(step));
      if (error != Errors.NONE) {
        throw new AssertionError("The login of " + user + " failed with " + error);
      }
    }
    return this;
  }

  /** The latest stable version of a request's API. */
  public static short latestVersion(ApiMessage body) {
    return ApiKeys.forId(body.apiKey()).latestVersion(false);
  }

  /** The header that {@link #serialize} writes. */
  public static RequestHeader header(ApiMessage body, int version) {
    return new RequestHeader(ApiKeys.forId(body.apiKey()), (short) version, CLIENT_ID, 1);
  }

  /** A request with its header and without its size, at the latest version. */
  public static ByteBuffer serialize(ApiMessage body) {
    return serialize(header(body, latestVersion(body)), body);
  }

  private static ByteBuffer serialize(RequestHeader header, ApiMessage body) {
    return RequestUtils.serialize(header.data(), header.headerVersion(), body, header.apiVersion());
  }

  /** A request with its size and header, for a test that writes to a socket itself. */
  public static ByteBuffer framed(ApiMessage body, int version) {
    return ByteBuffer.wrap(withLength(serialize(header(body, version), body)));
  }

  public int localPort() {
    return socket.getLocalPort();
  }

  /**
   * The whole frame of a request, length included, as {@link #send} would send it; its response is
   * then expected.
   */
  public byte[] frame(AbstractRequest request) {
    RequestHeader header = nextHeader(request.apiKey(), request.version());
    awaiting.add(header);
    return withLength(request.serializeWithHeader(header));
  }

  /** Sends a request whose response is received later; returns its correlation id. */
  public int send(AbstractRequest request) throws IOException {
    sendBytes(frame(request));
    return nextCorrelationId - 1;
  }

  /** Sends a body that Kafka's request classes have not checked. */
  public void send(ApiMessage body, int version) throws IOException {
    RequestHeader header = nextHeader(ApiKeys.forId(body.apiKey()), (short) version);
    awaiting.add(header);
    sendFrame(serialize(header, body));
  }

  /** Sends a request that is never answered, such as a produce with acks=0. */
  public void sendUnanswered(AbstractRequest request) throws IOException {
    RequestHeader header = nextHeader(request.apiKey(), request.version());
    sendBytes(withLength(request.serializeWithHeader(header)));
  }

  /** Sends a request and receives its response. */
  public AbstractResponse call(AbstractRequest request) throws IOException {
    send(request);
    return receive();
  }

  /** Sends a request and receives its response as this type. */
  public <T extends AbstractResponse> T call(AbstractRequest request, Class<T> type)
      throws IOException {
    return type.cast(call(request));
  }

  /** Sends a body at the latest version, and receives the response. */
  public AbstractResponse call(ApiMessage body) throws IOException {
    return call(body, latestVersion(body));
  }

  /** Sends a body at this version, and receives the response. */
  public AbstractResponse call(ApiMessage body, int version) throws IOException {
    send(body, version);
    return receive();
  }

  /** Sends a body, and returns an error of the response, or NONE. */
  public Errors errorOf(ApiMessage body, int version) throws IOException {
    return call(body, version).errorCounts().keySet().stream()
        .filter(error -> error != Errors.NONE)
        .findFirst()
        .orElse(Errors.NONE);
  }

  /** The response to the oldest request that has none yet. */
  public AbstractResponse receive() throws IOException {
    return AbstractResponse.parseResponse(receiveFrame(), awaiting.remove());
  }

  /** Sends bytes as they are. */
  public void sendBytes(byte[] bytes) throws IOException {
    out.write(bytes);
    out.flush();
  }

  /** Sends a frame of these bytes: a request header and body, or what is to pass for one. */
  public void sendFrame(ByteBuffer frame) throws IOException {
    sendBytes(withLength(frame));
  }

  /** Receives a frame as it is, without its length. */
  public ByteBuffer receiveFrame() throws IOException {
    byte[] frame = new byte[in.readInt()];
    in.readFully(frame);
    return ByteBuffer.wrap(frame);
  }

  /** The bytes that have arrived and are not read yet. */
  public int available() throws IOException {
    return in.available();
  }

  /** Receives this many bytes as they are. */
  public byte[] receiveBytes(int count) throws IOException {
    byte[] bytes = new byte[count];
    in.readFully(bytes);
    return bytes;
  }

  /** Waits until the broker closes the connection; false if it sends something instead. */
  public boolean isClosedByBroker() throws IOException {
    try {
      return in.read() < 0;
    } catch (EOFException | SocketException | SSLException e) {
      return true;
    }
  }

  /** Sends no more, and says so; responses can still be received. */
  public void endSending() throws IOException {
    socket.shutdownOutput();
  }

  /** Closes at once with a reset, as a client does that is killed. */
  public void vanish() throws IOException {
    socket.setSoLinger(true, 0);
    socket.close();
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }

  private RequestHeader nextHeader(ApiKeys api, short version) {
    return new RequestHeader(api, version, clientId, nextCorrelationId++);
  }

  private static byte[] withLength(ByteBuffer frame) {
    ByteBuffer framed = ByteBuffer.allocate(Integer.BYTES + frame.remaining());
    framed.putInt(frame.remaining()).put(frame.duplicate());
    return framed.array();
  }
}
