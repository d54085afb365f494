package io.tidelog.handler.config;

import io.tidelog.controller.Controller;
import io.tidelog.coordinator.group.GroupConfigs;
import io.tidelog.coordinator.group.GroupSettings;
import io.tidelog.handler.common.Background;
import io.tidelog.handler.common.ForwardingHandler;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.MetadataCache;
import java.util.Map;
import java.util.concurrent.Executor;
import org.apache.kafka.common.protocol.ApiKeys;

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
    GroupConfigs groups = new GroupConfigs(groupSettings);
    ConfigWriter writer;
    RequestHandler quotas;
    RequestHandler credentials;
    if (node.cluster().isPresent()) {
      writer = new ForwardedConfigs(node.cluster().get());
      quotas = new ForwardingHandler(node.cluster().get());
      credentials = quotas;
    } else {
      Controller controller = node.controller();
      writer = (request, edits, mode) -> controller.alterConfigs(edits, mode);
      quotas = new AlterClientQuotasHandler(controller, background);
      credentials = new AlterUserScramCredentialsHandler(controller);
    }
    RequestHandler whole = new AlterConfigsHandler(writer, groups, node.access());
    RequestHandler incremental = new IncrementalAlterConfigsHandler(writer, groups, node.access());
    return Map.of(
        ApiKeys.DESCRIBE_CONFIGS,
        new DescribeConfigsHandler(cache, node.access()),
        ApiKeys.ALTER_CONFIGS,
        node.cluster().isPresent() ? offLoop(whole, background) : whole,
        ApiKeys.INCREMENTAL_ALTER_CONFIGS,
        node.cluster().isPresent() ? offLoop(incremental, background) : incremental,
        ApiKeys.LIST_CONFIG_RESOURCES,
        new ListConfigResourcesHandler(cache),
        ApiKeys.DESCRIBE_CLIENT_QUOTAS,
        new DescribeClientQuotasHandler(cache),
        ApiKeys.ALTER_CLIENT_QUOTAS,
        quotas,
        ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS,
        new DescribeUserScramCredentialsHandler(cache),
        ApiKeys.ALTER_USER_SCRAM_CREDENTIALS,
        credentials);
  }

  /** Validation may read key stores. A single node does that on its controller's thread. */
  private static RequestHandler offLoop(RequestHandler handler, Executor background) {
    return (request, responder) ->
        Background.run(background, responder, () -> handler.handle(request, responder));
  }
}
