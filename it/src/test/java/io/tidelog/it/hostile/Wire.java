package io.tidelog.it.hostile;

import io.tidelog.testkit.kafka.RawClient;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;

/**
 * The non-blocking socket of a hostile client, which may stall. Every wait has a timeout, also that
 * of a write.
 */
final class Wire implements AutoCloseable {
  static final int PATIENT_MS = 60_000;

  private final SocketChannel channel = SocketChannel.open();

  /**
   * Connects within the timeout.
   *
   * @param receiveBytes the size of the socket's receive buffer, or 0 for the system's default
   */
  Wire(int port, int receiveBytes, int timeoutMs) throws IOException {
    try {
      if (receiveBytes > 0) {
        channel.socket().setReceiveBufferSize(receiveBytes);
      }
      channel.socket().setTcpNoDelay(true);
      channel
          .socket()
          .connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), timeoutMs);
      channel.configureBlocking(false);
    } catch (IOException e) {
      channel.close();
      throw e;
    }
  }

  void logIn(String user, int timeoutMs) throws IOException {
    for (ApiMessage step : RawClient.plainLogin(user, Nodes.PASSWORD)) {
      if (!call(step, 1, timeoutMs).errorCounts().containsKey(Errors.NONE)) {
        throw new IOException("The login of " + user + " was rejected");
      }
    }
  }

  AbstractResponse call(ApiMessage request, int version, int timeoutMs) throws IOException {
    write(RawClient.framed(request, version), timeoutMs);
    return AbstractResponse.parseResponse(readFrame(timeoutMs), RawClient.header(request, version));
  }

  /** Leaves the buffer's position as it is. The timeout starts again with each progress. */
  void write(ByteBuffer bytes, int timeoutMs) throws IOException {
    ByteBuffer rest = bytes.duplicate();
    while (rest.hasRemaining()) {
      if (channel.write(rest) == 0) {
        awaitReady(SelectionKey.OP_WRITE, timeoutMs);
      }
    }
  }

  /** The next response, without its size. */
  ByteBuffer readFrame(int timeoutMs) throws IOException {
    return read(read(Integer.BYTES, timeoutMs).getInt(), timeoutMs);
  }

  ByteBuffer read(int size, int timeoutMs) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(size);
    while (bytes.hasRemaining()) {
      if (readAvailable(bytes) == 0) {
        awaitReady(SelectionKey.OP_READ, timeoutMs);
      }
    }
    return bytes.flip();
  }

  /** Does not wait. */
  int readAvailable(ByteBuffer into) throws IOException {
    int count = channel.read(into);
    if (count < 0) {
      throw new EOFException("The node closed the connection");
    }
    return count;
  }

  private void awaitReady(int operation, int timeoutMs) throws IOException {
    try (Selector selector = Selector.open()) {
      channel.register(selector, operation);
      if (selector.select(timeoutMs) == 0) {
        throw new SocketTimeoutException("No progress for " + timeoutMs + " ms");
      }
    }
  }

  @Override
  public void close() {
    try {
      channel.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
