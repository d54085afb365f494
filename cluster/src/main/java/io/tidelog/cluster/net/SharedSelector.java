package io.tidelog.cluster.net;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.metrics.Sensor;
import org.apache.kafka.common.network.ChannelBuilder;
import org.apache.kafka.common.network.KafkaChannel;
import org.apache.kafka.common.network.NetworkSend;
import org.apache.kafka.common.network.Selector;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.LogContext;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Kafka's selector, which another thread can borrow to write a request while its own thread waits.
 * That thread then wakes only for the response.
 *
 * <p>Its invariant: <b>one thread at a time uses this selector and its NetworkClient.</b> That is
 * the polling thread, except between {@link #tryBorrow} and {@link #giveBack}.
 */
@NullMarked
public final class SharedSelector extends Selector {
  /** A thread keeps a direct buffer as large as its largest write. */
  private static final long MAX_DIRECT_WRITE_BYTES = 64 << 10;

  private final Time time;
  private final Sensor bytesSent;
  private final Sensor requestsSent;

  /** Has a permit while the polling thread waits and nobody has borrowed the selector. */
  private final Semaphore lent = new Semaphore(0);

  /** Kafka's class shows it only through the key of a connection. */
  private java.nio.channels.@Nullable Selector sockets;

  private @Nullable InetSocketAddress nextAddress;
  private long wakesAtMs;
  private long lastSendBytes;

  /**
   * @param group its traffic is counted in the metrics of this name, with "-metrics" appended
   */
  public SharedSelector(
      int maxResponseBytes,
      Metrics metrics,
      Time time,
      String group,
      ChannelBuilder channels,
      LogContext log) {
    super(
        maxResponseBytes, NO_IDLE_TIMEOUT_MS, metrics, time, group, Map.of(), false, channels, log);
    this.time = time;
    this.bytesSent = metrics.getSensor("bytes-sent:");
    this.requestsSent = metrics.getSensor("requests-sent:");
  }

  /** Sets the address of the next connection, which {@link Link} chooses for Kafka's client. */
  void connectNextTo(InetSocketAddress address) {
    nextAddress = address;
  }

  @Override
  public void connect(String id, InetSocketAddress ignored, int sendBytes, int receiveBytes)
      throws IOException {
    super.connect(id, Objects.requireNonNull(nextAddress), sendBytes, receiveBytes);
  }

  @Override
  protected SelectionKey registerChannel(String id, SocketChannel socket, int interest)
      throws IOException {
    SelectionKey key = super.registerChannel(id, socket, interest);
    sockets = key.selector();
    return key;
  }

  @Override
  public void send(NetworkSend request) {
    lastSendBytes = request.size();
    super.send(request);
  }

  @Override
  public void poll(long timeoutMs) throws IOException {
    if (timeoutMs == 0 || sockets == null || !dependsOnlyOnSockets()) {
      super.poll(timeoutMs);
      return;
    }
    wakesAtMs = time.hiResClockMs() + timeoutMs;
    lent.release();
    try {
      sockets.select(ready -> {}, timeoutMs); // It leaves the keys for Kafka's code to select.
    } finally {
      lent.acquireUninterruptibly();
    }
    super.poll(0);
  }

  /** Kafka's code does not wait for a connection that was made at once, or for buffered bytes. */
  private boolean dependsOnlyOnSockets() {
    for (KafkaChannel channel : channels()) {
      SelectionKey key = channel.selectionKey();
      if (!key.isValid() || key.interestOps() == 0 || channel.hasBytesBuffered()) {
        return false;
      }
    }
    return true;
  }

  /** Succeeds only while the polling thread waits. */
  boolean tryBorrow() {
    return lent.tryAcquire();
  }

  void giveBack() {
    lent.release();
  }

  /** For the borrower: when the polling thread's wait ends at the latest. */
  long wakesAtMs() {
    return wakesAtMs;
  }

  /**
   * Writes the request that was just sent to this connection, without a poll.
   *
   * @return false if a poll must finish it, or report its failure
   */
  boolean tryWrite(String id) {
    KafkaChannel channel = channel(id);
    try {
      if (channel == null
          || !channel.hasSend()
          || lastSendBytes > MAX_DIRECT_WRITE_BYTES
          || !channel.ready()
          || hasExpiringLogin(channel)) {
        return false;
      }
      long nowMs = time.milliseconds();
      bytesSent.record((double) channel.write(), nowMs, false);
      NetworkSend written = channel.maybeCompleteSend();
      if (written != null) {
        requestsSent.record((double) written.size(), nowMs, false);
      }
      return written != null;
    } catch (IOException failsAgainInThePoll) {
      return false;
    }
  }

  /** A poll renews such a login before a write. The channel reads the clock only if it has one. */
  private static boolean hasExpiringLogin(KafkaChannel channel) throws IOException {
    boolean[] hasAsked = {false};
    channel.maybeBeginClientReauthentication(() -> {
      hasAsked[0] = true;
      return Long.MIN_VALUE;
    });
    return hasAsked[0];
  }
}
