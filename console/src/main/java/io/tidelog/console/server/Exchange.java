package io.tidelog.console.server;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsExchange;
import io.tidelog.console.http.Client;
import io.tidelog.console.http.HttpException;
import io.tidelog.console.http.Reply;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Semaphore;

/** The bytes of one request and its response. All waits for the client go through the workers. */
final class Exchange implements AutoCloseable {
  /** For the large bodies that are on their way from and to all clients of one address. */
  static final int MEMORY_BYTES = (int) Math.min(64 << 20, Runtime.getRuntime().maxMemory() / 8);

  /** A body of this size needs no reservation. It is also the most that one write sends. */
  private static final int CHUNK_BYTES = 64 << 10;

  private static final int NO_BODY = -1;
  private static final int CHUNKED = 0;

  private final HttpExchange http;
  private final Workers workers;
  private final Semaphore memory;
  private int reservedBytes;
  private boolean hasResponded;

  Exchange(HttpExchange http, Workers workers, Semaphore memory) {
    this.http = http;
    this.workers = workers;
    this.memory = memory;
  }

  /** GET for a HEAD request, whose body is dropped on sending. */
  String method() {
    return isHead() ? "GET" : http.getRequestMethod();
  }

  String rawPath() {
    return http.getRequestURI().getRawPath();
  }

  String rawQuery() {
    return http.getRequestURI().getRawQuery();
  }

  /** Null if it is missing. */
  String header(String name) {
    return http.getRequestHeaders().getFirst(name);
  }

  /** Null if it is missing. */
  List<String> headers(String name) {
    return http.getRequestHeaders().get(name);
  }

  Client client() {
    return new Client(
        http.getLocalAddress(),
        http.getRemoteAddress(),
        http instanceof HttpsExchange https ? https.getSSLSession() : null,
        this::header);
  }

  boolean hasResponded() {
    return hasResponded;
  }

  /** Reads a JSON body, which may be empty. */
  byte[] readBody(int maxBytes) throws IOException {
    boolean isChunked = header("Transfer-Encoding") != null;
    String length = header("Content-Length");
    long declaredBytes = isChunked ? maxBytes : length == null ? 0 : Long.parseLong(length.strip());
    if (declaredBytes == 0) {
      return new byte[0];
    }
    if (declaredBytes > maxBytes) {
      throw tooLarge(maxBytes);
    }
    // An HTML form on another site cannot send this type.
    String type = String.valueOf(header("Content-Type")).split(";", -1)[0].strip();
    if (!type.toLowerCase(Locale.ROOT).equals("application/json")) {
      throw new HttpException(415, "Send the body with Content-Type: application/json.");
    }
    reserve((int) declaredBytes);
    byte[] body = workers.transfer(() -> http.getRequestBody().readNBytes(maxBytes + 1));
    if (body.length > maxBytes) {
      throw tooLarge(maxBytes);
    }
    return body;
  }

  private static HttpException tooLarge(int maxBytes) {
    return new HttpException(413, "The body may have at most " + maxBytes + " bytes.");
  }

  private void reserve(int bytes) {
    int wanted = Math.min(bytes, MEMORY_BYTES - reservedBytes);
    if (bytes > CHUNK_BYTES) {
      if (!memory.tryAcquire(wanted)) {
        throw HttpException.unavailable("The console is busy with large transfers. Try again.");
      }
      reservedBytes += wanted;
    }
  }

  /** Sends the whole response. If it throws after the head, the connection must be closed. */
  void send(Reply reply) throws IOException {
    if (reply.writer() == null) {
      reserve(reply.bytes().length);
    }
    boolean isEmpty = isHead() || (reply.writer() == null && reply.bytes().length == 0);
    if (isEmpty) {
      sendHead(reply, NO_BODY);
    } else if (reply.writer() == null) {
      sendHead(reply, reply.bytes().length);
      new Body(reply).write(reply.bytes());
    } else {
      Body body = new Body(reply);
      OutputStream buffered = new BufferedOutputStream(body, CHUNK_BYTES);
      reply.writer().writeTo(buffered);
      buffered.flush();
      body.start();
    }
    workers.transfer(
        () -> {
          http.close();
          return null;
        });
  }

  private void sendHead(Reply reply, long length) throws IOException {
    hasResponded = true;
    http.getResponseHeaders().set("Cache-Control", "no-store");
    SecurityHeaders.ALL.forEach(http.getResponseHeaders()::set);
    reply.headers().forEach(http.getResponseHeaders()::set);
    workers.transfer(
        () -> {
          http.sendResponseHeaders(reply.status(), length);
          return null;
        });
  }

  private boolean isHead() {
    return http.getRequestMethod().equals("HEAD");
  }

  @Override
  public void close() {
    memory.release(reservedBytes);
  }

  /**
   * Sends the head with the first byte, so that a writer that fails early gives an error status.
   */
  private final class Body extends OutputStream {
    private final Reply reply;

    Body(Reply reply) {
      this.reply = reply;
    }

    void start() throws IOException {
      if (!hasResponded) {
        sendHead(reply, CHUNKED);
      }
    }

    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value});
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      start();
      for (int done = 0; done < length; done += CHUNK_BYTES) {
        int from = offset + done;
        int count = Math.min(CHUNK_BYTES, length - done);
        workers.transfer(
            () -> {
              http.getResponseBody().write(bytes, from, count);
              return null;
            });
      }
    }
  }
}
