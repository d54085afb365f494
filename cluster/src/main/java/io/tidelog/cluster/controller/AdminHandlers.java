package io.tidelog.cluster.controller;

import io.tidelog.cluster.net.NodeContext;
import io.tidelog.cluster.raft.RaftNode;
import io.tidelog.controller.MetadataShares;
import io.tidelog.controller.QuotaEdit;
import io.tidelog.handler.admin.AdminApis;
import io.tidelog.handler.admin.TopicWriter;
import io.tidelog.handler.config.ConfigApis;
import io.tidelog.handler.config.ConfigWriter;
import io.tidelog.handler.config.CredentialWriter;
import io.tidelog.handler.token.TokenApis;
import io.tidelog.handler.token.TokenWriter;
import io.tidelog.metadata.Users;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.storage.checkpoint.DirectoryNames;
import io.tidelog.storage.runtime.Scheduler.Lane;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData;
import org.apache.kafka.common.message.CreateDelegationTokenRequestData;
import org.apache.kafka.common.message.ExpireDelegationTokenRequestData;
import org.apache.kafka.common.message.RenewDelegationTokenRequestData;
import org.apache.kafka.common.message.UnregisterBrokerResponseData;
import org.apache.kafka.common.message.UnregisterControllerResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.requests.AlterClientQuotasRequest;
import org.apache.kafka.common.requests.AlterPartitionReassignmentsRequest;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.ElectLeadersRequest;
import org.apache.kafka.common.requests.ListPartitionReassignmentsRequest;
import org.apache.kafka.common.requests.UnregisterBrokerRequest;
import org.apache.kafka.common.requests.UnregisterControllerRequest;
import org.apache.kafka.common.requests.UpdateFeaturesRequest;
import org.apache.kafka.controller.QuorumController;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/** The admin APIs of a controller. */
final class AdminHandlers {
  private final NodeContext context;
  private final RaftNode raft;
  private final QuorumController controller;
  private final ControllerImage image;
  private final AccessControl access;
  private final PartitionBudget partitions;
  private final MetadataShares shares;
  private final TokenWriter tokens;

  AdminHandlers(
      NodeContext context,
      RaftNode raft,
      QuorumController controller,
      ControllerImage image,
      AccessControl access,
      MetadataShares shares) {
    this.context = context;
    this.raft = raft;
    this.controller = controller;
    this.image = image;
    this.access = access;
    this.shares = shares;
    this.tokens =
        TokenApis.withinShares(image.cache(), request -> image.whenVisible(changeToken(request)));
    this.partitions = new PartitionBudget(context.host().limits().partitions());
  }

  /** A new map. */
  Map<ApiKeys, RequestHandler> handlers(boolean isForwarded) {
    Executor background = context.around().scheduler().lane(Lane.REQUESTS)::execute;
    ConfigWriter configs =
        new QuorumConfigs(controller, image, context.host(), shares, isForwarded);
    CredentialWriter credentials =
        (request, accepted) ->
            image
                .whenVisible(controller.alterUserScramCredentials(Contexts.of(request), accepted))
                .thenCompose(this::removeTokensOfDeletedUsers);
    Map<ApiKeys, RequestHandler> handlers =
        new EnumMap<>(
            ConfigApis.ofController(
                image.cache(), access, configs, this::alterQuotas, credentials, background));
    handlers.putAll(AdminApis.acls(image.cache(), access, background));
    TopicWriter topics =
        new QuorumTopics(
            controller,
            image,
            partitions,
            shares,
            new DirectoryNames(context.around().disk(), context.identity().directoryIds().keySet()),
            new DefaultReplicas(context.settings(), context.cluster()),
            context.time(),
            isForwarded);
    handlers.putAll(AdminApis.topics(image.cache(), topics, access));
    handlers.put(ApiKeys.DELETE_TOPICS, onCurrentImage(handlers.get(ApiKeys.DELETE_TOPICS)));
    handlers.putAll(
        new TokenApis(image.cache(), access, tokens, isForwarded).all(context.around()));
    handlers.put(ApiKeys.DESCRIBE_CLUSTER, new DescribeControllers(context, raft, image, access));
    handlers.put(
        ApiKeys.LIST_PARTITION_REASSIGNMENTS,
        (request, responder) ->
            responder.completeWhenDone(
                controller.listPartitionReassignments(
                    Contexts.of(request),
                    request.body(ListPartitionReassignmentsRequest.class).data())));
    handlers.put(ApiKeys.ALTER_PARTITION_REASSIGNMENTS, change(this::reassign));
    handlers.put(ApiKeys.ELECT_LEADERS, change(this::electLeaders));
    handlers.put(ApiKeys.UPDATE_FEATURES, change(this::updateFeatures));

    handlers.put(ApiKeys.UNREGISTER_BROKER, change(this::unregisterBroker));
    handlers.put(ApiKeys.UNREGISTER_CONTROLLER, change(this::unregisterController));
    return handlers;
  }

  /** For a handler that looks into the image, which only the active controller can trust. */
  private RequestHandler onCurrentImage(RequestHandler handler) {
    return (request, responder) -> {
      if (!controller.isActive()) {
        throw Errors.NOT_CONTROLLER.exception();
      }
      CompletableFuture<?> unused =
          image
              .caughtUp()
              .thenRun(() -> handler.handle(request, responder))
              .exceptionally(failure -> {
                responder.fail(Errors.maybeUnwrapException(failure));
                return null;
              });
    };
  }

  private RequestHandler change(Function<Request, CompletableFuture<? extends ApiMessage>> call) {
    return (request, responder) ->
        responder.completeWhenDone(image.whenVisible(call.apply(request)));
  }

  /** QuorumController leaves them valid. The response waits until they are gone. */
  private CompletableFuture<AlterUserScramCredentialsResponseData> removeTokensOfDeletedUsers(
      AlterUserScramCredentialsResponseData response) {
    return image
        .caughtUp()
        .thenCompose(_ -> {
          MetadataImage current = image.current();
          List<String> deleted =
              response.results().stream()
                  .filter(result -> result.errorCode() == Errors.NONE.code())
                  .map(result -> result.user())
                  .filter(user -> !Users.exists(current, user))
                  .toList();
          List<ApiMessageAndVersion> removals = Users.tokenRemovals(current, deleted);
          return removals.isEmpty()
              ? CompletableFuture.completedFuture(response)
              : image
                  .whenVisible(
                      new ControllerInternals(controller).write("removeTokens", () -> removals))
                  .thenApply(_ -> response);
        });
  }

  private CompletableFuture<? extends ApiMessage> changeToken(Request request) {
    ApiMessage body = request.body().data();
    if (body instanceof RenewDelegationTokenRequestData renew) {
      return controller.renewDelegationToken(Contexts.of(request), renew);
    }
    if (body instanceof ExpireDelegationTokenRequestData expire) {
      return controller.expireDelegationToken(Contexts.of(request), expire);
    }
    return controller.createDelegationToken(
        Contexts.of(request), (CreateDelegationTokenRequestData) body);
  }

  private CompletableFuture<? extends ApiMessage> reassign(Request request) {
    AlterPartitionReassignmentsRequest body =
        request.body(AlterPartitionReassignmentsRequest.class);
    return controller.alterPartitionReassignments(
        Contexts.of(request, context.time(), body.data().timeoutMs(), count -> {}), body.data());
  }

  private CompletableFuture<? extends ApiMessage> electLeaders(Request request) {
    ElectLeadersRequest body = request.body(ElectLeadersRequest.class);
    return controller.electLeaders(
        Contexts.of(request, context.time(), body.data().timeoutMs(), count -> {}), body.data());
  }

  private CompletableFuture<? extends ApiMessage> updateFeatures(Request request) {
    return controller.updateFeatures(
        Contexts.of(request), request.body(UpdateFeaturesRequest.class).data());
  }

  private CompletableFuture<Map<ClientQuotaEntity, ApiError>> alterQuotas(
      Request request, List<QuotaEdit> edits, boolean validateOnly) {
    Set<ClientQuotaEntity> accepted =
        edits.stream().map(QuotaEdit::entity).collect(Collectors.toSet());
    List<ClientQuotaAlteration> entries =
        request.body(AlterClientQuotasRequest.class).entries().stream()
            .filter(entry -> accepted.contains(entry.entity()))
            .toList();
    return image.whenVisible(
        controller.alterClientQuotas(Contexts.of(request), entries, validateOnly));
  }

  private CompletableFuture<? extends ApiMessage> unregisterBroker(Request request) {
    int id = request.body(UnregisterBrokerRequest.class).data().brokerId();
    return controller
        .unregisterBroker(Contexts.of(request), id)
        .thenApply(done -> new UnregisterBrokerResponseData());
  }

  private CompletableFuture<? extends ApiMessage> unregisterController(Request request) {
    int id = request.body(UnregisterControllerRequest.class).data().controllerId();
    return controller
        .unregisterController(Contexts.of(request), id)
        .thenApply(done -> new UnregisterControllerResponseData());
  }
}
