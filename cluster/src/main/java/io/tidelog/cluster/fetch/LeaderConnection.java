package io.tidelog.cluster.fetch;

import io.tidelog.cluster.net.Link;
import java.io.Closeable;
import java.io.IOException;
import java.lang.reflect.Field;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.kafka.clients.HostResolver;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.memory.MemoryPool;
import org.apache.kafka.common.network.ChannelBuilder;
import org.apache.kafka.common.network.ChannelMetadataRegistry;
import org.apache.kafka.common.network.CipherInformation;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.network.KafkaChannel;
import org.apache.kafka.common.network.TransportLayer;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.requests.ResponseHeader;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;

/**
 * A blocking connection to another broker, with one request at a time. Kafka's channel does TLS and
 * SASL. Kafka's NetworkClient is not used, because it allocates each response in the heap.
 */
final class LeaderConnection implements LeaderClient {
  /** Kafka's SASL client reserves the highest correlation ids. */
  private static final int CORRELATION_MASK = (1 << 30) - 1;

  private final String clientId;
  private final Supplier<ChannelBuilder> builders;
  private final FetchSettings settings;
  private final Time time;
  private final Link link;
  private final FrameBuffer buffer;
  private final RequestWriter writer;
  private final Selector selector;

  private ChannelBuilder builder;
  private Node connectedTo;
  private SocketChannel socket;
  private KafkaChannel channel;
  private TransportLayer transport;
  private int correlationId;
  private long deadlineMs;
  private volatile boolean isCancelled;

  LeaderConnection(
      String clientId,
      Supplier<ChannelBuilder> builders,
      FetchSettings settings,
      HostResolver names,
      Time time)
      throws IOException {
    this.clientId = clientId;
    this.builders = builders;
    this.settings = settings;
    this.time = time;
    this.link = new Link(names, time::hiResClockMs);
    this.buffer = new FrameBuffer(settings.maxFrameBytes());
    this.writer = new RequestWriter(clientId, buffer);
    this.selector = Selector.open();
  }

  @Override
  public ApiMessage call(Node leader, ApiMessage request, short version, BooleanSupplier isObsolete)
      throws IOException {
    boolean isUsable = false;
    try {
      long nowMs = time.hiResClockMs();
      deadlineMs = nowMs + settings.timeoutMs() + settings.maxWaitMs();
      if (!leader.equals(connectedTo) || link.isIdle()) {
        connect(leader);
      } else if (channel.maybeBeginClientReauthentication(time::nanoseconds)) {
        authenticate();
      }
      ApiKeys api = ApiKeys.forId(request.apiKey());
      correlationId = (correlationId + 1) & CORRELATION_MASK;
      send(writer.write(request, version, correlationId, nowMs));
      if (!receive(isObsolete)) {
        return null;
      }
      ApiMessage response = parse(buffer.response(), api, version);
      link.used();
      isUsable = true;
      return response;
    } catch (RuntimeException e) { // A failed login, or a response that cannot be parsed.
      throw new IOException(e.getMessage() == null ? e.toString() : e.getMessage(), e);
    } finally {
      if (!isUsable) {
        disconnect();
      }
    }
  }

  private void connect(Node leader) throws IOException {
    while (true) {
      try {
        open(leader, link.nextAddress(leader));
        break;
      } catch (IOException e) {
        if (isCancelled || !link.hasOtherAddress() || time.hiResClockMs() >= deadlineMs) {
          throw e;
        }
      }
    }
    authenticate();
    link.used(); // The first request may be abandoned before its response.
    connectedTo = leader;
  }

  private void open(Node leader, InetSocketAddress address) throws IOException {
    disconnect();
    if (builder == null) {
      builder = builders.get();
    }
    socket = SocketChannel.open();
    socket.configureBlocking(false);
    socket.setOption(StandardSocketOptions.TCP_NODELAY, true);
    socket.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
    if (settings.receiveBufferBytes() > 0) {
      socket.setOption(StandardSocketOptions.SO_RCVBUF, settings.receiveBufferBytes());
    }
    SelectionKey key = socket.register(selector, SelectionKey.OP_CONNECT);
    socket.connect(address);
    channel =
        builder.buildChannel(
            leader.idString(), key, settings.maxFrameBytes(), MemoryPool.NONE, new NoMetadata());
    transport = transportOf(channel);
    long untilMs = Math.min(deadlineMs, time.hiResClockMs() + Link.CONNECT_TIMEOUT_MS);
    while (!channel.finishConnect()) {
      await(untilMs, "No connection in time");
    }
  }

  private void authenticate() throws IOException {
    channel.prepare();
    while (!channel.ready()) {
      await();
      channel.prepare();
    }
  }

  /** The channel's own reads take a system call for the length, and its writes copy the frame. */
  private static TransportLayer transportOf(KafkaChannel channel) {
    try {
      Field field = KafkaChannel.class.getDeclaredField("transportLayer");
      field.setAccessible(true);
      return (TransportLayer) field.get(channel);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("This version of Kafka's KafkaChannel is not supported", e);
    }
  }

  private void send(ByteBuffer frame) throws IOException {
    transport.write(frame);
    if (frame.hasRemaining() || transport.hasPendingWrites()) {
      transport.addInterestOps(SelectionKey.OP_WRITE);
      while (frame.hasRemaining() || transport.hasPendingWrites()) {
        await();
        transport.write(frame);
      }
      transport.removeInterestOps(SelectionKey.OP_WRITE);
    }
  }

  /** Returns false if the request became obsolete before its response began. */
  private boolean receive(BooleanSupplier isObsolete) throws IOException {
    buffer.expectResponse();
    while (true) {
      await();
      if (buffer.readFrom(transport)) {
        return true;
      }
      if (!buffer.hasResponseBegun() && isObsolete.getAsBoolean()) {
        return false;
      }
    }
  }

  private ApiMessage parse(ByteBuffer frame, ApiKeys api, short version) throws IOException {
    int received = ResponseHeader.parse(frame, api.responseHeaderVersion(version)).correlationId();
    if (received != correlationId) {
      throw new IOException(
          "The response has correlation id %d instead of %d".formatted(received, correlationId));
    }
    ApiMessage response = api.messageType.newResponse();
    response.read(new ByteBufferAccessor(frame), version);
    return response;
  }

  private void await() throws IOException {
    await(deadlineMs, "No response within replica.socket.timeout.ms");
  }

  /** Waits until the socket may be ready, or for {@link #wakeUp}. */
  private void await(long untilMs, String timeout) throws IOException {
    long remainingMs = untilMs - time.hiResClockMs();
    if (isCancelled) {
      throw new IOException("The request was cancelled");
    }
    if (remainingMs <= 0) {
      throw new SocketTimeoutException(timeout);
    }
    if (!channel.hasBytesBuffered()) {
      selector.select(key -> {}, remainingMs);
    }
  }

  @Override
  public void wakeUp() {
    selector.wakeup();
  }

  @Override
  public void cancel() {
    isCancelled = true;
    selector.wakeup();
  }

  private void disconnect() {
    if (socket == null) {
      return;
    }
    Utils.closeQuietly(channel, clientId);
    Utils.closeQuietly(socket, clientId);
    // A registered socket is closed only by its selector's next operation.
    Utils.closeQuietly((Closeable) selector::selectNow, clientId);
    channel = null;
    transport = null;
    socket = null;
    connectedTo = null;
  }

  @Override
  public void close() {
    disconnect();
    Utils.closeQuietly(selector, clientId);
    Utils.closeQuietly(builder, clientId);
  }

  /** Kafka's channels report these facts for metrics that a follower does not have. */
  private static final class NoMetadata implements ChannelMetadataRegistry {
    @Override
    public void registerCipherInformation(CipherInformation cipher) {}

    @Override
    public CipherInformation cipherInformation() {
      return null;
    }

    @Override
    public void registerClientInformation(ClientInformation client) {}

    @Override
    public ClientInformation clientInformation() {
      return null;
    }

    @Override
    public void close() {}
  }
}
