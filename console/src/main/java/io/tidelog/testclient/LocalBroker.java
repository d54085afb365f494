package io.tidelog.testclient;

import io.tidelog.broker.node.BrokerInternals;
import io.tidelog.console.backend.FutureResponder;
import io.tidelog.protocol.BadRequestException;
import io.tidelog.protocol.Dispatcher;
import io.tidelog.protocol.EventLoop;
import io.tidelog.protocol.Peer;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestDecoder;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.Topic;
import io.tidelog.security.acl.Permission;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiPredicate;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.resource.Resource;
import org.jspecify.annotations.NullMarked;

/**
 * One run of a broker, reached without a socket, and so past the injected faults. The work runs on
 * a thread of its own, because interrupting a test's thread would close the file that it reads.
 */
@NullMarked
public final class LocalBroker {
  static final String CLIENT_ID = "tidelog-test";

  private final BrokerInternals internals;
  private final EventLoop loop;
  private final Executor executor;
  private final Peer peer;
  private final BiPredicate<Permission, String> may;

  /**
   * @param executor passes each task to the loop
   * @param peer the user whose permissions apply
   * @param may the same permissions, for what is read and changed without a request
   */
  public LocalBroker(
      BrokerInternals internals,
      EventLoop loop,
      Executor executor,
      Peer peer,
      BiPredicate<Permission, String> may) {
    this.internals = internals;
    this.loop = loop;
    this.executor = executor;
    this.peer = peer;
    this.may = may;
  }

  /** Those that the user may describe. */
  List<Topic> visibleTopics() {
    return node().cache().all().stream()
        .filter(topic -> may.test(Permission.DESCRIBE_TOPIC, topic.name()))
        .toList();
  }

  boolean mayCreate(String topic) {
    return may.test(Permission.CREATE_IN_CLUSTER, Resource.CLUSTER_NAME)
        || may.test(Permission.CREATE_TOPIC, topic);
  }

  CombinedNode node() {
    return internals.node();
  }

  int id() {
    return node().cache().node().nodeId();
  }

  <T> CompletableFuture<T> run(Callable<CompletableFuture<T>> work) {
    try {
      return CompletableFuture.supplyAsync(() -> start(work), executor).thenCompose(same -> same);
    } catch (RejectedExecutionException stopped) {
      return CompletableFuture.failedFuture(
          new IllegalStateException("Broker " + id() + " has stopped."));
    }
  }

  private static <T> CompletableFuture<T> start(Callable<CompletableFuture<T>> work) {
    try {
      return work.call();
    } catch (Exception e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  <T> CompletableFuture<T> send(ApiMessage body, int version, Class<T> responseType) {
    return run(() -> {
      FutureResponder response = new FutureResponder(new CompletableFuture<>());
      internals.dispatcher().dispatch(request(body, (short) version), response);
      return response.body().thenApply(responseType::cast);
    });
  }

  private Request request(ApiMessage body, short version) throws BadRequestException {
    var header = new RequestHeader(ApiKeys.forId(body.apiKey()), version, CLIENT_ID, 0);
    ByteBuffer frame = RequestUtils.serialize(header.data(), header.headerVersion(), body, version);
    Dispatcher dispatcher = internals.dispatcher();
    return new RequestDecoder(dispatcher.supportedApis()).decode(frame, peer, loop, () -> {});
  }
}
