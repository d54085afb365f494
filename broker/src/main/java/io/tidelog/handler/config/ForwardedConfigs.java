package io.tidelog.handler.config;

import io.tidelog.config.ConfigEdit;
import io.tidelog.controller.ClusterControl;
import io.tidelog.controller.Controller;
import io.tidelog.controller.Outcome;
import io.tidelog.protocol.Request;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.AlterConfigsRequest;
import org.apache.kafka.common.requests.AlterConfigsResponse;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.IncrementalAlterConfigsRequest;
import org.apache.kafka.common.requests.IncrementalAlterConfigsResponse;

/**
 * Passes config edits to the active controller. A controller does not know what a broker can use,
 * so this broker first validates all edits but those of topics.
 */
record ForwardedConfigs(ClusterControl cluster) implements ConfigWriter {
  @Override
  public CompletableFuture<Map<ConfigResource, Outcome<Void>>> write(
      Request request, Map<ConfigResource, ConfigEdit> edits, Controller.Mode mode) {
    Map<ConfigResource, ConfigEdit> local = new HashMap<>(edits);
    local.keySet().removeIf(resource -> resource.type() == ConfigResource.Type.TOPIC);
    Map<ConfigResource, Outcome<Void>> outcomes = new HashMap<>(cluster.validateConfigs(local));
    outcomes.values().removeIf(outcome -> !outcome.isRejected());
    Set<ConfigResource> accepted = new HashSet<>(edits.keySet());
    accepted.removeAll(outcomes.keySet());
    if (accepted.isEmpty()) {
      return CompletableFuture.completedFuture(outcomes);
    }
    return cluster
        .forward(request, only(accepted, request))
        .thenApply(
            response -> {
              Map<ConfigResource, ApiError> errors = errorsOf(response);
              for (ConfigResource resource : accepted) {
                ApiError error =
                    errors.getOrDefault(resource, new ApiError(Errors.UNKNOWN_SERVER_ERROR));
                outcomes.put(resource, new Outcome<>(null, error.exception()));
              }
              return outcomes;
            });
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
