package io.tidelog.cluster.controller;

import io.tidelog.cluster.net.NodeContext;
import io.tidelog.cluster.raft.RaftNode;
import io.tidelog.handler.admin.AdminApis;
import io.tidelog.handler.admin.TopicWriter;
import io.tidelog.handler.config.ControllerConfigApis;
import io.tidelog.handler.token.TokenApis;
import io.tidelog.handler.token.TokenWriter;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.security.acl.AccessControl;
import java.util.AbstractMap.SimpleEntry;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.CreateDelegationTokenRequestData;
import org.apache.kafka.common.message.ExpireDelegationTokenRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.RenewDelegationTokenRequestData;
import org.apache.kafka.common.message.UnregisterBrokerResponseData;
import org.apache.kafka.common.message.UnregisterControllerResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AlterClientQuotasRequest;
import org.apache.kafka.common.requests.AlterClientQuotasResponse;
import org.apache.kafka.common.requests.AlterConfigsRequest;
import org.apache.kafka.common.requests.AlterPartitionReassignmentsRequest;
import org.apache.kafka.common.requests.AlterUserScramCredentialsRequest;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.ElectLeadersRequest;
import org.apache.kafka.common.requests.IncrementalAlterConfigsRequest;
import org.apache.kafka.common.requests.ListPartitionReassignmentsRequest;
import org.apache.kafka.common.requests.UnregisterBrokerRequest;
import org.apache.kafka.common.requests.UnregisterControllerRequest;
import org.apache.kafka.common.requests.UpdateFeaturesRequest;
import org.apache.kafka.controller.QuorumController;

/** The admin APIs of a controller. */
final class AdminHandlers {
  private final NodeContext context;
  private final RaftNode raft;
  private final QuorumController controller;
  private final ControllerImage image;
  private final AccessControl access;
  private final PartitionBudget partitions;

  AdminHandlers(
      NodeContext context,
      RaftNode raft,
      QuorumController controller,
      ControllerImage image,
      AccessControl access) {
    this.context = context;
    this.raft = raft;
    this.controller = controller;
    this.image = image;
    this.access = access;
    this.partitions =
        new PartitionBudget(context.host().limits().partitions(), () -> image.current().topics());
  }

  /** A new map. */
  Map<ApiKeys, RequestHandler> handlers(boolean isForwarded) {
    Executor background = context.around().scheduler()::execute;
    Map<ApiKeys, RequestHandler> handlers =
        new EnumMap<>(
            ControllerConfigApis.handlers(
                image.cache(),
                access,
                (request, resources) ->
                    image.whenVisible(alterConfigs(request, resources, isForwarded)),
                isForwarded,
                background));
    handlers.putAll(AdminApis.acls(access, background));
    TopicWriter topics =
        new QuorumTopics(controller, image, partitions, context.time(), isForwarded);
    handlers.putAll(AdminApis.topics(image.cache(), topics, access));
    handlers.put(ApiKeys.DELETE_TOPICS, onCurrentImage(handlers.get(ApiKeys.DELETE_TOPICS)));
    TokenWriter tokens = request -> image.whenVisible(changeToken(request));
    handlers.putAll(
        new TokenApis(image.cache(), access, context.around().clock(), tokens, isForwarded)
            .changes());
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
    handlers.put(ApiKeys.ALTER_CLIENT_QUOTAS, change(this::alterQuotas));
    handlers.put(ApiKeys.ALTER_USER_SCRAM_CREDENTIALS, change(this::alterCredentials));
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
              .exceptionally(
                  failure -> {
                    responder.fail(Errors.maybeUnwrapException(failure));
                    return null;
                  });
    };
  }

  private RequestHandler change(Function<Request, CompletableFuture<? extends ApiMessage>> call) {
    return (request, responder) ->
        responder.completeWhenDone(image.whenVisible(call.apply(request)));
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

  private CompletableFuture<? extends ApiMessage> alterQuotas(Request request) {
    AlterClientQuotasRequest body = request.body(AlterClientQuotasRequest.class);
    return controller
        .alterClientQuotas(Contexts.of(request), body.entries(), body.validateOnly())
        .thenApply(errors -> AlterClientQuotasResponse.fromQuotaEntities(errors, 0).data());
  }

  private CompletableFuture<? extends ApiMessage> alterCredentials(Request request) {
    return controller.alterUserScramCredentials(
        Contexts.of(request), request.body(AlterUserScramCredentialsRequest.class).data());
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

  /** Passes on the steps, not their result, so that concurrent changes do not undo each other. */
  private CompletableFuture<Map<ConfigResource, ApiError>> alterConfigs(
      Request request, Set<ConfigResource> resources, boolean isForwarded) {
    if (request.body() instanceof AlterConfigsRequest whole) {
      Map<ConfigResource, Map<String, String>> wanted = new HashMap<>();
      for (var part : whole.data().resources()) {
        Map<String, String> configs = new HashMap<>();
        part.configs().forEach(config -> configs.put(config.name(), config.value()));
        wanted.put(resource(part.resourceType(), part.resourceName()), configs);
      }
      wanted.keySet().retainAll(resources);
      return controller.legacyAlterConfigs(
          Contexts.of(request), wanted, whole.validateOnly(), isForwarded);
    }
    IncrementalAlterConfigsRequestData body =
        request.body(IncrementalAlterConfigsRequest.class).data();
    Map<ConfigResource, Map<String, Map.Entry<OpType, String>>> changes = new HashMap<>();
    for (var part : body.resources()) {
      Map<String, Map.Entry<OpType, String>> steps = new HashMap<>();
      for (var config : part.configs()) {
        steps.put(
            config.name(),
            new SimpleEntry<>(OpType.forId(config.configOperation()), config.value()));
      }
      changes.put(resource(part.resourceType(), part.resourceName()), steps);
    }
    changes.keySet().retainAll(resources);
    return controller.incrementalAlterConfigs(
        Contexts.of(request), changes, body.validateOnly(), isForwarded);
  }

  private static ConfigResource resource(byte type, String name) {
    return new ConfigResource(ConfigResource.Type.forId(type), name);
  }
}
