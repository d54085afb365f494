package io.tidelog.cluster.controller;

import io.tidelog.controller.MetadataSize;
import io.tidelog.limit.Limit;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.TopicsListener;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AlterClientQuotasRequest;
import org.apache.kafka.common.requests.AlterConfigsRequest;
import org.apache.kafka.common.requests.AlterUserScramCredentialsRequest;
import org.apache.kafka.common.requests.IncrementalAlterConfigsRequest;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;

/**
 * Applies tidelog.max.metadata.bytes. QuorumController does not show its records before it writes
 * them, so the limit rejects the requests that would add something once it has been reached.
 */
final class MetadataBudget implements TopicsListener {
  private final MetadataCache cache;
  private final Limit limit;

  MetadataBudget(MetadataCache cache) {
    this.cache = cache;
    this.limit = cache.limits().metadataBytes();
  }

  @Override
  public void changed(MetadataDelta delta, MetadataImage image) {
    limit.add(MetadataSize.growth(delta, image).bytes());
  }

  /** A handler that runs the given one unless the request would add to full metadata. */
  RequestHandler before(RequestHandler handler) {
    return (request, responder) -> {
      if (!limit.hasRoomFor(1) && adds(request.body(), cache.image())) {
        throw new PolicyViolationException(limit.reject("a " + request.apiKey().name + " request"));
      }
      handler.handle(request, responder);
    };
  }

  private static boolean adds(AbstractRequest request, MetadataImage image) {
    if (request instanceof AlterConfigsRequest whole) {
      for (var part : whole.data().resources()) {
        ConfigResource resource = resource(part.resourceType(), part.resourceName());
        if (part.configs().stream()
            .anyMatch(config -> isLonger(image, resource, config.name(), config.value()))) {
          return true;
        }
      }
    } else if (request instanceof IncrementalAlterConfigsRequest incremental) {
      for (var part : incremental.data().resources()) {
        ConfigResource resource = resource(part.resourceType(), part.resourceName());
        for (var step : part.configs()) {
          OpType operation = OpType.forId(step.configOperation());
          if (operation == OpType.APPEND
              || (operation == OpType.SET
                  && isLonger(image, resource, step.name(), step.value()))) {
            return true;
          }
        }
      }
    } else if (request instanceof AlterClientQuotasRequest quotas) {
      for (ClientQuotaAlteration entry : quotas.entries()) {
        if (!image.clientQuotas().entities().containsKey(entry.entity())
            && entry.ops().stream().anyMatch(step -> step.value() != null)) {
          return true;
        }
      }
    } else if (request instanceof AlterUserScramCredentialsRequest credentials) {
      return credentials.data().upsertions().stream()
          .anyMatch(
              user ->
                  image.scram().mechanisms().values().stream()
                      .noneMatch(users -> users.containsKey(user.name())));
    }
    return request.apiKey() == ApiKeys.CREATE_ACLS
        || request.apiKey() == ApiKeys.CREATE_DELEGATION_TOKEN;
  }

  private static ConfigResource resource(byte type, String name) {
    return new ConfigResource(ConfigResource.Type.forId(type), name);
  }

  private static boolean isLonger(
      MetadataImage image, ConfigResource resource, String name, String value) {
    String stored = image.configs().configMapForResource(resource).get(name);
    return value != null && (stored == null || value.length() > stored.length());
  }
}
