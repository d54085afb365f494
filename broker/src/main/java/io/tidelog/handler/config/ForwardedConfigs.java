package io.tidelog.handler.config;

import io.tidelog.config.FeatureSpecs;
import io.tidelog.controller.ClusterControl;
import io.tidelog.controller.Outcome;
import io.tidelog.protocol.Request;
import io.tidelog.replica.MetadataCache;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.AlterConfigsRequest;
import org.apache.kafka.common.requests.AlterConfigsResponse;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.IncrementalAlterConfigsRequest;
import org.apache.kafka.common.requests.IncrementalAlterConfigsResponse;

/**
 * Passes config edits to the active controller. A controller does not know what a broker can use,
 * so this broker first validates all edits but those of ordinary topics.
 */
record ForwardedConfigs(ClusterControl cluster, MetadataCache cache) implements ConfigWriter {
  @Override
  public void validate(ConfigResource resource, ConfigChange change) {
    if (resource.type() != ConfigResource.Type.TOPIC
        || FeatureSpecs.keptTopic(resource.name(), cache.settings()).isPresent()) {
      Outcome<Void> outcome = cluster.validateConfigs(Map.of(resource, change)).get(resource);
      if (outcome.isRejected()) {
        throw outcome.error();
      }
    }
  }

  @Override
  public CompletableFuture<Map<ConfigResource, ApiError>> write(
      Request request, Map<ConfigResource, ConfigChange> changes, boolean validateOnly) {
    return cluster
        .forward(request, only(changes.keySet(), request))
        .thenApply(ForwardedConfigs::errorsOf);
  }

  private static Map<ConfigResource, ApiError> errorsOf(AbstractResponse response) {
    if (response instanceof IncrementalAlterConfigsResponse incremental) {
      return IncrementalAlterConfigsResponse.fromResponseData(incremental.data());
    }
    return ((AlterConfigsResponse) response).errors();
  }

  private static AbstractRequest only(Set<ConfigResource> accepted, Request request) {
    if (request.body() instanceof AlterConfigsRequest whole) {
      AlterConfigsRequestData data = whole.data().duplicate();
      data.resources()
          .removeIf(part -> !accepted.contains(resource(part.resourceType(), part.resourceName())));
      return new AlterConfigsRequest(data, request.version());
    }
    IncrementalAlterConfigsRequestData data =
        request.body(IncrementalAlterConfigsRequest.class).data().duplicate();
    data.resources()
        .removeIf(part -> !accepted.contains(resource(part.resourceType(), part.resourceName())));
    return new IncrementalAlterConfigsRequest(data, request.version());
  }

  private static ConfigResource resource(byte type, String name) {
    return new ConfigResource(ConfigResource.Type.forId(type), name);
  }
}
