package io.tidelog.bench.wire;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import javax.net.SocketFactory;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;

/** A connection with one request at a time. Unlike {@link RawConnection}, it can use TLS. */
public final class StreamConnection implements AutoCloseable {
  private static final int TIMEOUT_MS = 60_000;

  private final Socket socket;
  private final DataInputStream in;
  private final String clientId;

  /** Connects to a broker of this machine. */
  public StreamConnection(SocketFactory sockets, int port, String clientId) throws IOException {
    this.socket = sockets.createSocket(InetAddress.getLoopbackAddress(), port);
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(TIMEOUT_MS);
    this.in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
    this.clientId = clientId;
  }

  /** Sends a request, and returns the body of its response. */
  ByteBufferAccessor ask(ApiKeys api, short version, ApiMessage body) throws IOException {
    ByteBuffer frame = Frame.onHeap(api, version, body, clientId);
    socket.getOutputStream().write(frame.array(), frame.arrayOffset(), frame.remaining());
    byte[] response = new byte[in.readInt()];
    in.readFully(response);
    return RawConnection.body(ByteBuffer.wrap(response), api, version);
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
