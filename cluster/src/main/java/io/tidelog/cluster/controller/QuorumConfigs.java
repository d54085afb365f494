package io.tidelog.cluster.controller;

import io.tidelog.broker.node.ClusterHost;
import io.tidelog.config.ConfigLookup;
import io.tidelog.config.ConfigRules;
import io.tidelog.config.ConfigSteps;
import io.tidelog.controller.MetadataShares;
import io.tidelog.handler.config.ConfigChange;
import io.tidelog.handler.config.ConfigWriter;
import io.tidelog.protocol.Request;
import java.util.AbstractMap.SimpleEntry;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.controller.QuorumController;
import org.apache.kafka.image.MetadataImage;

/**
 * Passes config changes to QuorumController.
 *
 * @param isForwarded whether a broker has forwarded the requests
 */
record QuorumConfigs(
    QuorumController controller,
    ControllerImage image,
    ClusterHost host,
    MetadataShares shares,
    boolean isForwarded)
    implements ConfigWriter {
  /**
   * {@link ControllerConfigs} validates topics. A broker has validated its own configs, and it may
   * be a Kafka broker.
   */
  @Override
  public void validate(ConfigResource resource, ConfigChange change) {
    boolean isOfOneNode =
        resource.type() == ConfigResource.Type.BROKER && resource.name().matches("[0-9]{1,9}");
    if (resource.type() == ConfigResource.Type.TOPIC || (isOfOneNode && isForwarded)) {
      return;
    }
    MetadataImage now = image.current();
    Map<String, String> current = now.configs().configMapForResource(resource);
    Map<String, String> wanted = change.apply(current);
    int nodeId = isOfOneNode ? Integer.parseInt(resource.name()) : image.nodeId();
    new ConfigRules(new ConfigLookup(host.settings().explicit(), nodeId))
        .check(now, resource, wanted);
    if (isOfOneNode) {
      host.validateSecurity(nodeId, current, wanted);
    }
  }

  /** Passes on the steps, not their result, so that concurrent changes do not undo each other. */
  @Override
  public CompletableFuture<Map<ConfigResource, ApiError>> write(
      Request request, Map<ConfigResource, ConfigChange> changes, boolean validateOnly) {
    Map<ConfigResource, Map<String, String>> values = new HashMap<>();
    Map<ConfigResource, Map<String, Map.Entry<OpType, String>>> steps = new HashMap<>();
    changes.forEach((resource, change) -> {
      values.put(resource, new HashMap<>());
      steps.put(resource, new HashMap<>());
      for (ConfigSteps.Step step : change.steps().steps()) {
        values.get(resource).put(step.config(), step.value());
        steps
            .get(resource)
            .put(
                step.config(), new SimpleEntry<>(OpType.valueOf(step.verb().name()), step.value()));
      }
    });
    return shares.changing(
        request,
        changes.keySet(),
        () ->
            image.whenVisible(
                request.apiKey() == ApiKeys.ALTER_CONFIGS
                    ? controller.legacyAlterConfigs(
                        Contexts.of(request), values, validateOnly, isForwarded)
                    : controller.incrementalAlterConfigs(
                        Contexts.of(request), steps, validateOnly, isForwarded)));
  }
}
