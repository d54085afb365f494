package io.tidelog.handler.config;

import io.tidelog.clock.ClockWatch;
import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.feature.NodeCall;
import io.tidelog.feature.NodeFeature;
import io.tidelog.handler.common.Background;
import io.tidelog.health.ReportConfigs;
import io.tidelog.health.Reporter;
import io.tidelog.health.StalledDirectories;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.CombinedNode;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import io.tidelog.store.Scheduler.Lane;
import io.tidelog.store.Surroundings;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.requests.DescribeConfigsRequest;

/**
 * Responds to the DescribeConfigs requests that are private calls: the health report, and those of
 * the node's features.
 *
 * @param configs gets all other requests, and those of a client that may not make the call
 */
record NodeCalls(
    CombinedNode node,
    Transactions transactions,
    Surroundings around,
    Function<Request, Executor> workers,
    RequestHandler configs)
    implements RequestHandler {

  @Override
  public void handle(Request request, Responder responder) {
    DescribeConfigsRequestData query = request.body(DescribeConfigsRequest.class).data();
    Stream.concat(
            Stream.<NodeCall>of(this::report),
            node.features().all(NodeFeature.class).stream().flatMap(one -> one.calls().stream()))
        .flatMap(call -> call.accept(request, query, node).stream())
        .findFirst()
        .ifPresentOrElse(
            work ->
                Background.run(
                    executorFor(request, query),
                    responder,
                    () -> responder.completeWhenDone(work.get())),
            () -> configs.handle(request, responder));
  }

  /** A disk that hangs soon holds all disk workers, and health must still name it. */
  private Executor executorFor(Request request, DescribeConfigsRequestData query) {
    int self = node.cache().node().nodeId();
    if (ClockWatch.CALL.isAskedBy(query, self)) {
      return Runnable::run; // It shares its connection with the other nodes' surveys.
    }
    return ReportConfigs.isAskedBy(query, self) && !StalledDirectories.of(node).isEmpty()
        ? around.scheduler().lane(Lane.REQUESTS)::execute
        : workers.apply(request);
  }

  private Optional<Supplier<CompletableFuture<DescribeConfigsResponseData>>> report(
      Request request, DescribeConfigsRequestData query, CombinedNode asked) {
    if (!ReportConfigs.isAskedBy(query, asked.cache().node().nodeId())) {
      return Optional.empty();
    }
    AccessControl access = asked.access();
    // Another node applies the ACLs of its own user.
    boolean isNode = access.allowsQuietly(request, Permission.CLUSTER_ACTION);
    if (!isNode && !access.allowsQuietly(request, Permission.DESCRIBE_CLUSTER)) {
      return Optional.empty();
    }
    return Optional.of(() ->
        new Reporter(asked, transactions, around)
            .respond(
                query,
                topic -> isNode || access.allowsQuietly(request, Permission.DESCRIBE_TOPIC, topic),
                topic -> isNode || access.allowsQuietly(request, Permission.READ_TOPIC, topic)));
  }
}
