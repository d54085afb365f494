package io.tidelog.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.handler.RequestDispatcher;
import io.tidelog.protocol.EventLoop;
import io.tidelog.protocol.Frames;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.testkit.kafka.RawClient;
import java.io.ByteArrayOutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.MetadataRequest;
import org.junit.jupiter.api.Test;

/** A connection's turn is bounded by the loop's clock, which only the handler moves here. */
class TurnTest {
  private static final int REQUESTS = 50;
  private static final int REQUESTS_PER_TURN = 4;

  private final AtomicLong nanos = new AtomicLong();
  private final List<String> served = new CopyOnWriteArrayList<>();
  private final Semaphore hasBegun = new Semaphore(0);
  private final Semaphore mayGoOn = new Semaphore(0);

  @Test
  void a_long_pipeline_lets_another_connection_in_and_is_then_served_to_its_end() throws Exception {
    RequestHandler handler =
        (request, responder) -> {
          if (request.clientId().equals("busy")) {
            if (!served.contains("busy")) {
              hasBegun.release();
              mayGoOn.acquireUninterruptibly();
            }
            nanos.addAndGet(Connection.TURN_NANOS / REQUESTS_PER_TURN);
          }
          served.add(request.clientId());
          responder.complete(new MetadataResponseData());
        };
    MetadataRequest request = MetadataRequest.Builder.allTopics().build();
    try (Server server = start(handler);
        RawClient busy = RawClient.connect(server.address()).as("busy");
        RawClient other = RawClient.connect(server.address()).as("other")) {
      other.call(request);
      served.clear();
      ByteArrayOutputStream pipeline = new ByteArrayOutputStream();
      for (int i = 0; i < REQUESTS; i++) {
        pipeline.write(busy.frame(request));
      }
      busy.sendBytes(pipeline.toByteArray());
      hasBegun.acquire();
      other.send(request);
      mayGoOn.release();

      other.receive();
      for (int i = 0; i < REQUESTS; i++) {
        busy.receive();
      }
    }
    assertThat(served.indexOf("other")).isBetween(REQUESTS_PER_TURN, 2 * REQUESTS_PER_TURN);
  }

  @Test
  void a_loop_pauses_for_a_pipelining_client_until_another_thread_has_a_task() throws Exception {

    AtomicReference<EventLoop> loop = new AtomicReference<>();
    RequestHandler handler =
        (request, responder) -> {
          loop.set(request.loop());
          responder.complete(new MetadataResponseData());
        };
    // The first pause then lasts a minute.
    NetLimits limits = new NetLimits(1 << 20, 1 << 20, 600_000, 2_000, 2_000_000_000);
    MetadataRequest request = MetadataRequest.Builder.allTopics().build();
    try (Server server = start(handler, limits);
        RawClient client = RawClient.connect(server.address())) {
      ByteArrayOutputStream pair = new ByteArrayOutputStream();
      pair.write(client.frame(request));
      pair.write(client.frame(request));
      client.sendBytes(pair.toByteArray());
      client.receive();
      client.receive();
      awaitNextRound(loop.get());
      client.call(request);
      long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(20);
      while (!((Loop) loop.get()).isPaused()) {
        assertThat(System.nanoTime() - endNanos)
            .as("the time left for the pause to begin")
            .isNegative();
        LockSupport.parkNanos(100_000);
      }

      CompletableFuture.runAsync(() -> {}, loop.get()).get(20, TimeUnit.SECONDS);
    }
  }

  /** Tasks run after a round has read its sockets. */
  private static void awaitNextRound(EventLoop loop) {
    CompletableFuture.runAsync(() -> {}, loop).join();
  }

  private Server start(RequestHandler handler) throws Exception {
    return start(handler, NetLimits.defaults());
  }

  private Server start(RequestHandler handler, NetLimits limits) throws Exception {
    InetSocketAddress loopback = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    return Server.start(
        NetSettings.listeningOn(loopback).withLoops(1).withLimits(limits),
        new RequestDispatcher(new Frames.NoFacts(), List.of(Map.of(ApiKeys.METADATA, handler))),
        NetEvents.NONE,
        nanos::get,
        TestGates.open());
  }
}
