package io.tidelog.net;

import io.tidelog.handler.RequestDispatcher;
import io.tidelog.protocol.Dispatcher;
import io.tidelog.protocol.Frames;
import io.tidelog.protocol.Peer;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.Responder;
import io.tidelog.protocol.SupportedApis;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;

/**
 * A real connection with its login on a real loop, without a socket. The caller decides when bytes
 * arrive, when workers run and when time passes. Each call returns when the loop has nothing left
 * to do, so a script always has the same result.
 */
public final class ScriptedConnection implements AutoCloseable {
  private final Peer peer = new Peer("id", Frames.PEER.local(), Frames.PEER.remote(), "FUZZ");
  private final MemoryChannel channel = new MemoryChannel(peer);
  private final SelectionKey key = new ReadableKey();
  private final Queue<Runnable> workerTasks = new ArrayDeque<>();
  private final AtomicLong progress = new AtomicLong();
  private final LoopGroup loops;
  private Connection connection;
  private ByteBuffer input = ByteBuffer.allocate(0);
  private boolean holdsWorkers;
  private volatile long nowMs;

  /**
   * @param observer wraps the authenticator, which runs on the caller's thread
   * @param dispatched sees each request that reaches the dispatcher, on the loop
   */
  public ScriptedConnection(
      ListenerSecurity listener,
      UnaryOperator<Authenticator> observer,
      Consumer<Request> dispatched)
      throws IOException {
    Dispatcher real =
        new RequestDispatcher(
            TestServer.FACTS, List.of(Map.of(ApiKeys.METADATA, TestServer::echo)));
    Dispatcher dispatcher =
        new Dispatcher() {
          @Override
          public SupportedApis supportedApis() {
            return real.supportedApis();
          }

          @Override
          public void dispatch(Request request, Responder responder) {
            progress.incrementAndGet();
            dispatched.accept(request);
            real.dispatch(request, responder);
          }
        };
    NetSettings settings =
        NetSettings.listeningOn(TestServer.LOOPBACK)
            .withSecurity(new Security(listener, observer, this::submit));
    loops =
        LoopGroup.open(
            Service.of(dispatcher, settings, new Reads(), System::nanoTime),
            1,
            () -> TimeUnit.MILLISECONDS.toNanos(nowMs));
    loops.start();
    Account account = TestGates.open().admit(peer).account();
    onLoop(() -> {
      connection =
          new Connection(loops.first(), channel, key, account, loops.first().load().add(0));
      connection.start();
    });
  }

  private Runnable submit(Peer client, boolean opensHandshake, Runnable step) {
    workerTasks.add(step);
    return () -> workerTasks.remove(step);
  }

  public long nowMs() {
    return nowMs;
  }

  public boolean isOpen() {
    return channel.isOpen();
  }

  public void receive(byte[] bytes) {
    input = ByteBuffer.allocate(input.remaining() + bytes.length).put(input).put(bytes).flip();
    channel.readFrom(input);
    settle();
  }

  /** What the connection has written since the last call. */
  ByteBuffer takeSent() {
    return channel.takeOutput();
  }

  public void advanceMs(long ms) {
    nowMs += ms;
    settle();
  }

  /** Stops the workers, or lets them continue. */
  public void toggleWorkers() {
    holdsWorkers = !holdsWorkers;
    settle();
  }

  @Override
  public void close() {
    onLoop(connection::close);
    loops.close();
  }

  private void settle() {
    boolean hasMoved = true;
    while (hasMoved) {
      int unread = input.remaining();
      long before = progress.get();
      onLoop(() -> {
        if (isOpen() && input.hasRemaining() && key.isReadable()) {
          connection.selected();
        }
      });
      hasMoved = input.remaining() < unread || progress.get() > before;
      if (!holdsWorkers && !workerTasks.isEmpty()) {
        workerTasks.remove().run();
        hasMoved = true;
      }
      hasMoved |= isOpen() && input.hasRemaining() && key.isReadable();
    }
  }

  /** Returns after the task, the timers that are due, and the turns that they have queued. */
  private void onLoop(Runnable task) {
    Loop loop = loops.first();
    CompletableFuture<Void> done = new CompletableFuture<>();
    loop.execute(() -> {
      try {
        task.run();
      } catch (RuntimeException | Error e) {
        done.completeExceptionally(e);
      }
      loop.schedule(() -> loop.execute(() -> done.complete(null)), 0);
    });
    done.join();
  }

  /** TLS reads ahead, so a connection can make progress without new input. */
  private final class Reads implements NetEvents {
    @Override
    public void received(long bytes) {
      progress.addAndGet(bytes);
    }
  }

  /** The listener's rules, with state and workers that belong to this connection alone. */
  private record Security(
      ListenerSecurity listener,
      UnaryOperator<Authenticator> observer,
      ListenerSecurity.StepRunner loginWorkers,
      RejectedLogins rejectedLogins)
      implements ListenerSecurity {
    Security(ListenerSecurity listener, UnaryOperator<Authenticator> observer, StepRunner workers) {
      this(listener, observer, workers, new RejectedLogins());
    }

    @Override
    public SecurityProtocol protocol() {
      return listener.protocol();
    }

    @Override
    public Limits limits() {
      return listener.limits();
    }

    @Override
    public StepRunner handshakeWorkers() {
      return loginWorkers;
    }

    @Override
    public SSLEngine newEngine(Peer peer) {
      return listener.newEngine(peer);
    }

    @Override
    public KafkaPrincipal principal(Peer peer, SSLSession tls) {
      return listener.principal(peer, tls);
    }

    @Override
    public Authenticator newAuthenticator(Peer peer, SSLSession tls) {
      return observer.apply(listener.newAuthenticator(peer, tls));
    }
  }

  /** Readable whenever the connection wants to read. The channel never blocks a write. */
  private final class ReadableKey extends SelectionKey {
    private int interest = OP_READ;

    @Override
    public SelectableChannel channel() {
      return channel;
    }

    @Override
    public Selector selector() {
      throw new UnsupportedOperationException();
    }

    @Override
    public boolean isValid() {
      return isOpen();
    }

    @Override
    public void cancel() {}

    @Override
    public int interestOps() {
      return interest;
    }

    @Override
    public SelectionKey interestOps(int ops) {
      interest = ops;
      return this;
    }

    @Override
    public int readyOps() {
      return interest & OP_READ;
    }
  }
}
