package io.tidelog.http.server;

import io.tidelog.http.Client;
import io.tidelog.http.HttpException;
import io.tidelog.http.Reply;
import io.tidelog.protocol.Peer;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Semaphore;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.impl.io.ChunkedInputStream;
import org.apache.hc.core5.http.impl.io.ChunkedOutputStream;
import org.apache.hc.core5.http.impl.io.ContentLengthInputStream;
import org.apache.hc.core5.http.impl.io.DefaultHttpResponseWriter;
import org.apache.hc.core5.http.impl.io.SessionOutputBufferImpl;
import org.apache.hc.core5.http.message.BasicClassicHttpResponse;
import org.apache.hc.core5.http.protocol.HttpDateGenerator;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/** The bytes of one request and its response. */
final class Exchange implements AutoCloseable {
  /** For the large bodies that are on their way from and to all clients of one address. */
  static final int MEMORY_BYTES = (int) Math.min(64 << 20, Runtime.getRuntime().maxMemory() / 8);

  private static final int BUFFER_BYTES = 8 << 10;

  private final Connection connection;
  private final RequestHead head;
  private final Semaphore memory;
  private final SessionOutputBufferImpl buffer = new SessionOutputBufferImpl(BUFFER_BYTES);
  private final OutputStream output;
  private Runnable onClose = () -> {};
  private int reservedBytes;
  private boolean hasUnreadInput;
  private boolean hasResponded;

  Exchange(Connection connection, RequestHead head, Semaphore memory) {
    this.connection = connection;
    this.head = head;
    this.memory = memory;
    this.output = connection.output();
    this.hasUnreadInput = head.bodyBytes() != 0;
  }

  /** GET for a HEAD request, whose body is dropped on sending. */
  String method() {
    return isHead() ? "GET" : head.method();
  }

  String rawPath() {
    return head.target().getRawPath();
  }

  String rawQuery() {
    return head.target().getRawQuery();
  }

  /** Null if it is missing. */
  String header(String name) {
    return head.first(name);
  }

  /** Null if it is missing. */
  List<String> headers(String name) {
    return head.headers().get(name);
  }

  Peer peer() {
    return connection.wire().peer();
  }

  Client client() {
    Peer peer = peer();
    return new Client(peer.local(), peer.remote(), connection.session(), this::header);
  }

  /** The client has shown who it is, or need not. */
  void loggedIn(KafkaPrincipal principal) {
    connection.wire().loggedIn(principal);
  }

  boolean hasResponded() {
    return hasResponded;
  }

  boolean hasUnreadInput() {
    return hasUnreadInput;
  }

  /** Whether the connection can carry another request. */
  boolean keepsAlive() {
    return head.keepsAlive() && !hasUnreadInput;
  }

  /** Reads a JSON body, which may be empty. */
  byte[] readBody(int maxBytes) throws IOException {
    boolean isChunked = head.bodyBytes() == RequestHead.CHUNKED;
    long declaredBytes = isChunked ? maxBytes : head.bodyBytes();
    if (declaredBytes == 0) {
      return new byte[0];
    }
    if (declaredBytes > maxBytes) {
      throw tooLarge(maxBytes);
    }
    // An HTML form on another site cannot send this type.
    String type = String.valueOf(header("Content-Type")).split(";", -1)[0].strip();
    if (!type.toLowerCase(Locale.ROOT).matches("application/([\\w.]+\\+)?json")) {
      throw new HttpException(415, "Send the body with Content-Type: application/json.");
    }
    connection.hold((int) declaredBytes);
    if (head.isHttp11() && "100-continue".equalsIgnoreCase(header("Expect"))) {
      write(new BasicClassicHttpResponse(100));
      buffer.flush(output);
    }
    // The extra bytes are for the framing of chunks.
    connection.expect(declaredBytes + Connection.MAX_HEAD_BYTES, Connection.TRANSFER_TIMEOUT_S);
    InputStream input =
        isChunked
            ? new ChunkedInputStream(connection.buffer(), connection.input())
            : new ContentLengthInputStream(connection.buffer(), connection.input(), declaredBytes);
    byte[] body = input.readNBytes(maxBytes + 1);
    if (body.length > maxBytes) {
      throw tooLarge(maxBytes);
    }
    hasUnreadInput = false;
    reserve(body.length); // Only now, so that a client that sends nothing blocks no other.
    return body;
  }

  private static HttpException tooLarge(int maxBytes) {
    return new HttpException(413, "The body may have at most " + maxBytes + " bytes.");
  }

  private void reserve(int bytes) {
    int wanted = Math.min(bytes, MEMORY_BYTES - reservedBytes);
    if (bytes > Connection.CHUNK_BYTES) {
      if (!memory.tryAcquire(wanted)) {
        throw HttpException.unavailable("The node is busy with large transfers. Try again.");
      }
      reservedBytes += wanted;
    }
  }

  /** Sends the whole response. If it throws after the head, the connection must be closed. */
  void send(Reply reply) throws IOException {
    if (reply.writer() == null) {
      reserve(reply.bytes().length);
      connection.hold(reply.bytes().length);
    }
    if (isHead()) {
      sendHead(reply);
    } else if (reply.writer() == null) {
      sendHead(reply);
      buffer.write(reply.bytes(), output);
    } else {
      connection.hold(Connection.CHUNK_BYTES);
      Body body = new Body(reply);
      OutputStream buffered = new BufferedOutputStream(body, Connection.CHUNK_BYTES);
      reply.writer().writeTo(buffered);
      buffered.flush();
      body.finish();
    }
    buffer.flush(output);
  }

  private void sendHead(Reply reply) throws IOException {
    hasResponded = true;
    ClassicHttpResponse response = new BasicClassicHttpResponse(reply.status());
    response.setHeader("Date", HttpDateGenerator.INSTANCE.getCurrentDate());
    response.setHeader("Cache-Control", "no-store");
    SecurityHeaders.ALL.forEach(response::setHeader);
    reply.headers().forEach(response::setHeader);
    if (reply.writer() != null && head.isHttp11()) {
      response.setHeader("Transfer-Encoding", "chunked");
    } else if (reply.writer() == null && reply.status() != 204 && reply.status() != 304) {
      response.setHeader("Content-Length", reply.bytes().length);
    }
    if (!keepsAlive()) {
      response.setHeader("Connection", "close");
    }
    write(response);
  }

  private void write(ClassicHttpResponse response) throws IOException {
    try {
      new DefaultHttpResponseWriter().write(response, buffer, output);
    } catch (org.apache.hc.core5.http.HttpException e) {
      throw new IOException("The head of the response is invalid", e);
    }
  }

  private boolean isHead() {
    return head.method().equals("HEAD");
  }

  void onClose(Runnable action) {
    onClose = action;
  }

  @Override
  public void close() {
    memory.release(reservedBytes);
    onClose.run();
  }

  /**
   * Sends the head with the first byte, so that a writer that fails early gives an error status.
   */
  private final class Body extends OutputStream {
    private final Reply reply;

    /** Null for HTTP/1.0, where the body ends with the connection. */
    private final ChunkedOutputStream chunks =
        head.isHttp11() ? new ChunkedOutputStream(buffer, output, BUFFER_BYTES) : null;

    Body(Reply reply) {
      this.reply = reply;
    }

    private void start() throws IOException {
      if (!hasResponded) {
        sendHead(reply);
      }
    }

    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value});
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      start();
      if (chunks == null) {
        buffer.write(bytes, offset, length, output);
      } else {
        chunks.write(bytes, offset, length);
      }
    }

    void finish() throws IOException {
      start();
      if (chunks != null) {
        chunks.finish();
      }
    }
  }
}
