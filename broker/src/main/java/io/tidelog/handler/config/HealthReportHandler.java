package io.tidelog.handler.config;

import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.handler.common.Background;
import io.tidelog.health.InFlight;
import io.tidelog.health.ReportConfigs;
import io.tidelog.health.Reporter;
import io.tidelog.metrics.BackupProbe;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.CombinedNode;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import io.tidelog.store.Surroundings;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.requests.DescribeConfigsRequest;

/**
 * Responds to a DescribeConfigs request for this broker's health report, for a step of the backup's
 * barrier, or for the records that a share group has in flight.
 *
 * @param workers write the report, which waits for the disks
 * @param configs gets all other requests, and those of a client that may not have the report
 */
record HealthReportHandler(
    CombinedNode node,
    Transactions transactions,
    Surroundings around,
    Function<Request, Executor> workers,
    RequestHandler configs)
    implements RequestHandler {

  @Override
  public void handle(Request request, Responder responder) {
    DescribeConfigsRequestData query = request.body(DescribeConfigsRequest.class).data();
    AccessControl access = node.access();
    Optional<String> group = InFlight.groupOf(query);
    int nodeId = node.cache().node().nodeId();
    Optional<BackupProbe> backup = node.cache().probes().backup();
    if (group.isPresent()) {
      inFlight(request, group.get(), responder);
    } else if (backup.isPresent()
        && node.cluster().isPresent()
        && ReportConfigs.startsWith(query, nodeId, BackupProbe.BARRIER)
        && access.allowsQuietly(request, Permission.CLUSTER_ACTION)) {
      List<String> step = query.resources().get(0).configurationKeys();
      Background.run(
          workers.apply(request),
          responder,
          () ->
              responder.completeWhenDone(
                  backup
                      .get()
                      .barrier(step)
                      .thenApply(lines -> ReportConfigs.barrierResponse(nodeId, lines))));
    } else if (!ReportConfigs.isAskedBy(query, nodeId)) {
      configs.handle(request, responder);
    } else if (access.allowsQuietly(request, Permission.CLUSTER_ACTION)) {
      // Another node, which applies the ACLs of its own user.
      respond(request, query, topic -> true, topic -> true, responder);
    } else if (access.allowsQuietly(request, Permission.DESCRIBE_CLUSTER)) {
      respond(
          request,
          query,
          topic -> access.allowsQuietly(request, Permission.DESCRIBE_TOPIC, topic),
          topic -> access.allowsQuietly(request, Permission.READ_TOPIC, topic),
          responder);
    } else {
      configs.handle(request, responder);
    }
  }

  /** It needs the permissions of DescribeShareGroupOffsets, unless another node asks. */
  private void inFlight(Request request, String group, Responder responder) {
    AccessControl access = node.access();
    boolean isNode = access.allowsQuietly(request, Permission.CLUSTER_ACTION);
    if (!isNode && !access.allowsQuietly(request, Permission.DESCRIBE_GROUP, group)) {
      configs.handle(request, responder);
      return;
    }
    Predicate<String> showsTopic =
        topic -> isNode || access.allowsQuietly(request, Permission.DESCRIBE_TOPIC, topic);
    Background.run(
        workers.apply(request),
        responder,
        () -> responder.complete(InFlight.response(node.cache().probes(), group, showsTopic)));
  }

  private void respond(
      Request request,
      DescribeConfigsRequestData query,
      Predicate<String> mayDescribe,
      Predicate<String> mayRead,
      Responder responder) {
    Background.run(
        workers.apply(request),
        responder,
        () ->
            responder.completeWhenDone(
                new Reporter(node, transactions, around).respond(query, mayDescribe, mayRead)));
  }
}
