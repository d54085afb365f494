package io.tidelog.handler.config;

import io.tidelog.controller.Controller;
import io.tidelog.coordinator.group.GroupConfigs;
import io.tidelog.coordinator.group.GroupSettings;
import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.handler.common.ApiErrors;
import io.tidelog.handler.common.Background;
import io.tidelog.handler.common.ForwardingHandler;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.MetadataCache;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.storage.runtime.Scheduler.Lane;
import io.tidelog.storage.store.Surroundings;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.DescribeClientQuotasRequest;
import org.apache.kafka.common.requests.DescribeUserScramCredentialsRequest;

/** The entry point of this package. */
public final class ConfigApis {
  private ConfigApis() {}

  /**
   * @param groupSettings the bounds for group configs
   * @param background runs work that may block
   */
  public static Map<ApiKeys, RequestHandler> handlers(
      CombinedNode node, GroupSettings groupSettings, Executor background) {
    MetadataCache cache = node.cache();
    Supplier<GroupConfigs> groups = () -> new GroupConfigs(groupSettings);
    RequestHandler configs;
    RequestHandler quotas;
    RequestHandler credentials;
    if (node.cluster().isPresent()) {
      RequestHandler alter =
          new AlterConfigsHandler(
              cache, new ForwardedConfigs(node.cluster().get(), cache), groups, node.access());
      configs = offLoop(new GiveUpHandler(node, alter), background);
      quotas = new ForwardingHandler(node.cluster().get());
      credentials = quotas;
    } else {
      Controller controller = node.controller();
      configs =
          new GiveUpHandler(
              node, new AlterConfigsHandler(cache, writerOf(controller), groups, node.access()));
      quotas =
          new AlterClientQuotasHandler(
              (request, edits, validateOnly) ->
                  controller
                      .alterQuotas(edits, Controller.Mode.of(validateOnly))
                      .thenApply(done -> Map.of()),
              background);
      credentials =
          new AlterUserScramCredentialsHandler(
              AlterUserScramCredentialsHandler.writerOf(controller));
    }
    return Map.of(
        ApiKeys.DESCRIBE_CONFIGS,
        new DescribeConfigsHandler(cache, groups, node.access(), /* hasReplicas= */ true),
        ApiKeys.ALTER_CONFIGS,
        configs,
        ApiKeys.INCREMENTAL_ALTER_CONFIGS,
        configs,
        ApiKeys.LIST_CONFIG_RESOURCES,
        new ListConfigResourcesHandler(cache),
        ApiKeys.DESCRIBE_CLIENT_QUOTAS,
        (request, responder) ->
            responder.complete(
                cache
                    .image()
                    .clientQuotas()
                    .describe(request.body(DescribeClientQuotasRequest.class).data())),
        ApiKeys.ALTER_CLIENT_QUOTAS,
        quotas,
        ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS,
        describeCredentials(cache),
        ApiKeys.ALTER_USER_SCRAM_CREDENTIALS,
        credentials);
  }

  /** Returns the same handlers, with private calls added to DescribeConfigs. */
  public static Map<ApiKeys, RequestHandler> handlers(
      CombinedNode node,
      GroupSettings groupSettings,
      Transactions transactions,
      Surroundings around,
      Function<Request, Executor> diskWorkers) {
    Map<ApiKeys, RequestHandler> handlers =
        new EnumMap<>(
            handlers(node, groupSettings, around.scheduler().lane(Lane.REQUESTS)::execute));
    CallBudget budget = new CallBudget(node.cache().limits().requestMemoryBytes());
    handlers.compute(
        ApiKeys.DESCRIBE_CONFIGS,
        (api, configs) -> new NodeCalls(node, transactions, around, diskWorkers, budget, configs));
    return handlers;
  }

  /** The controller of a single node validates each change on its own thread. */
  private static ConfigWriter writerOf(Controller controller) {
    return (request, changes, validateOnly) ->
        controller
            .shares()
            .changing(
                request,
                changes.keySet(),
                () ->
                    controller.alterConfigs(
                        new LinkedHashMap<>(changes), Controller.Mode.of(validateOnly)))
            .thenApply(outcomes ->
                outcomes.entrySet().stream()
                    .collect(
                        Collectors.toMap(
                            Map.Entry::getKey, each -> ApiErrors.of(each.getValue()))));
  }

  /** The same handlers, for a controller of a cluster. */
  public static Map<ApiKeys, RequestHandler> ofController(
      MetadataCache cache,
      AccessControl access,
      ConfigWriter configs,
      QuotaWriter quotas,
      CredentialWriter credentials,
      Executor background) {
    // Loading the group coordinator's settings would slow the startup of a controller.
    Supplier<GroupConfigs> groups =
        () -> new GroupConfigs(GroupSettings.of(cache.settings().explicit()));
    RequestHandler alter =
        offLoop(new AlterConfigsHandler(cache, configs, groups, access), background);
    return Map.of(
        ApiKeys.DESCRIBE_CONFIGS,
        offLoop(
            new DescribeConfigsHandler(cache, groups, access, /* hasReplicas= */ false),
            background),
        ApiKeys.ALTER_CONFIGS,
        alter,
        ApiKeys.INCREMENTAL_ALTER_CONFIGS,
        alter,
        ApiKeys.ALTER_CLIENT_QUOTAS,
        new AlterClientQuotasHandler(quotas, background),
        ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS,
        describeCredentials(cache),
        ApiKeys.ALTER_USER_SCRAM_CREDENTIALS,
        new AlterUserScramCredentialsHandler(credentials));
  }

  private static RequestHandler describeCredentials(MetadataCache cache) {
    return (request, responder) ->
        responder.complete(
            cache
                .image()
                .scram()
                .describe(request.body(DescribeUserScramCredentialsRequest.class).data()));
  }

  private static RequestHandler offLoop(RequestHandler handler, Executor background) {
    return (request, responder) ->
        Background.run(background, responder, () -> handler.handle(request, responder));
  }
}
