package io.tidelog.handler.config;

import io.tidelog.controller.Controller;
import io.tidelog.coordinator.group.GroupConfigs;
import io.tidelog.coordinator.group.GroupSettings;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.MetadataCache;
import java.util.Map;
import java.util.concurrent.Executor;
import org.apache.kafka.common.protocol.ApiKeys;

/** The entry point of this package. Internal: not part of the released API. */
public final class ConfigApis {
  private ConfigApis() {}

  /**
   * @param groupSettings the bounds for group configs
   * @param background runs work that may block
   */
  public static Map<ApiKeys, RequestHandler> handlers(
      CombinedNode node, GroupSettings groupSettings, Executor background) {
    MetadataCache cache = node.cache();
    Controller controller = node.controller();
    GroupConfigs groups = new GroupConfigs(groupSettings);
    return Map.of(
        ApiKeys.DESCRIBE_CONFIGS, new DescribeConfigsHandler(cache, node.access()),
        ApiKeys.ALTER_CONFIGS, new AlterConfigsHandler(controller, groups, node.access()),
        ApiKeys.INCREMENTAL_ALTER_CONFIGS,
            new IncrementalAlterConfigsHandler(controller, groups, node.access()),
        ApiKeys.LIST_CONFIG_RESOURCES, new ListConfigResourcesHandler(cache),
        ApiKeys.DESCRIBE_CLIENT_QUOTAS, new DescribeClientQuotasHandler(cache),
        ApiKeys.ALTER_CLIENT_QUOTAS, new AlterClientQuotasHandler(controller, background),
        ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS, new DescribeUserScramCredentialsHandler(cache),
        ApiKeys.ALTER_USER_SCRAM_CREDENTIALS, new AlterUserScramCredentialsHandler(controller));
  }
}
