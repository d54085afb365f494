package io.tidelog.handler.config;

import io.tidelog.clock.ClockWatch;
import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.feature.NodeCall;
import io.tidelog.feature.NodeFeature;
import io.tidelog.health.ReportConfigs;
import io.tidelog.health.Reporter;
import io.tidelog.health.StalledDirectories;
import io.tidelog.protocol.OneLine;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.CombinedNode;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import io.tidelog.storage.runtime.Scheduler.Lane;
import io.tidelog.storage.store.Surroundings;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource.Type;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeConfigsRequest;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/**
 * Responds to the DescribeConfigs requests that are private calls: the health report, and those of
 * the node's features. It applies their permissions and their budget.
 *
 * @param configs gets all other requests, and those of a client that may not make the call
 */
record NodeCalls(
    CombinedNode node,
    Transactions transactions,
    Surroundings around,
    Function<Request, Executor> workers,
    CallBudget budget,
    RequestHandler configs)
    implements RequestHandler {

  @Override
  public void handle(Request request, Responder responder) {
    DescribeConfigsRequestData query = request.body(DescribeConfigsRequest.class).data();
    NodeCall call = askedBy(query);
    if (call == null || !isAllowed(call, request, query.resources().getFirst())) {
      configs.handle(request, responder);
      return;
    }
    CompletableFuture<?> unused =
        CompletableFuture.completedFuture(call)
            .thenCompose(_ -> run(call, request, query))
            .whenComplete((response, failure) -> {
              if (failure == null) {
                responder.complete(response);
              } else if (Errors.maybeUnwrapException(failure) instanceof ApiException rejected) {
                responder.complete(errorResponse(request, rejected));
              } else {
                responder.fail(failure);
              }
            });
  }

  /** Kafka's own error response lacks the message, which names the limit. */
  private static DescribeConfigsResponseData errorResponse(Request request, ApiException error) {
    var response = (DescribeConfigsResponseData) request.errorResponse(error).data();
    response.results().forEach(result -> result.setErrorMessage(error.getMessage()));
    return response;
  }

  private @Nullable NodeCall askedBy(DescribeConfigsRequestData query) {
    if (query.resources().size() != 1) {
      return null;
    }
    DescribeConfigsResource resource = query.resources().getFirst();
    List<String> keys = resource.configurationKeys();
    if (keys == null || keys.isEmpty()) {
      return null;
    }
    return Stream.concat(
            ReportConfigs.CALLS.stream()
                .map(name -> new NodeCall(name, Permission.DESCRIBE_CLUSTER, this::report)),
            node.features().all(NodeFeature.class).stream().flatMap(one -> one.calls().stream()))
        .filter(call -> call.name().equals(keys.getFirst()))
        .filter(call -> call.resource().id() == resource.resourceType())
        .filter(call ->
            call.resource() == Type.GROUP || ReportConfigs.startsWith(query, self(), call.name()))
        .findFirst()
        .orElse(null);
  }

  private int self() {
    return node.cache().node().nodeId();
  }

  private boolean isAllowed(NodeCall call, Request request, DescribeConfigsResource resource) {
    if (call.permission().resourceType() == ResourceType.CLUSTER) {
      return rightsOf(request).test(call.permission(), Resource.CLUSTER_NAME);
    }
    return call.resource() != Type.GROUP
        || rightsOf(request).test(call.permission(), resource.resourceName());
  }

  /** Another node may see everything, because it applies the ACLs of its own user. */
  private BiPredicate<Permission, String> rightsOf(Request request) {
    AccessControl access = node.access();
    boolean isNode = access.allowsQuietly(request, Permission.CLUSTER_ACTION);
    return (permission, resource) ->
        (isNode
                && (permission.operation() == AclOperation.DESCRIBE
                    || permission.operation() == AclOperation.READ))
            || access.allowsQuietly(request, permission, resource);
  }

  private CompletableFuture<DescribeConfigsResponseData> run(
      NodeCall call, Request request, DescribeConfigsRequestData query) {
    Executor executor = executorFor(request, query);
    BiPredicate<Permission, String> rights = rightsOf(request);
    // All nodes have one principal, and so have all clients without a login.
    String client =
        OneLine.of(request.principal() + " at " + request.clientAddress().getHostAddress());
    CallBudget.Claim claim = budget.admit(client, call.name());
    var asked = new NodeCall.Asked(self(), query, rights, claim::add);
    return CompletableFuture.completedFuture(asked)
        .thenCompose(_ -> {
          claim.add(request.heapBytes());
          try {
            return CompletableFuture.supplyAsync(() -> call.work().apply(asked), executor);
          } catch (RejectedExecutionException _) {
            throw Errors.COORDINATOR_NOT_AVAILABLE.exception("The broker is shutting down.");
          }
        })
        .thenCompose(started -> started)
        .whenComplete((_, _) -> claim.release());
  }

  /** A disk that hangs soon holds all disk workers, and health must still name it. */
  private Executor executorFor(Request request, DescribeConfigsRequestData query) {
    int self = self();
    if (ClockWatch.CALL.isAskedBy(query, self)) {
      return Runnable::run; // It shares its connection with the other nodes' surveys.
    }
    return ReportConfigs.isAskedBy(query, self) && !StalledDirectories.of(node).isEmpty()
        ? around.scheduler().lane(Lane.REQUESTS)::execute
        : workers.apply(request);
  }

  private CompletableFuture<DescribeConfigsResponseData> report(NodeCall.Asked asked) {
    return new Reporter(node, transactions, around)
        .respond(
            asked.request(),
            asked.shows(Permission.DESCRIBE_TOPIC),
            asked.shows(Permission.READ_TOPIC));
  }
}
