package io.tidelog.cluster.controller;

import io.tidelog.controller.MetadataShares;
import io.tidelog.controller.MetadataSize;
import io.tidelog.protocol.ClientName;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.TopicsListener;
import io.tidelog.storage.limit.Limit;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AlterClientQuotasRequest;
import org.apache.kafka.common.requests.AlterConfigsRequest;
import org.apache.kafka.common.requests.AlterUserScramCredentialsRequest;
import org.apache.kafka.common.requests.CreateTopicsRequest;
import org.apache.kafka.common.requests.IncrementalAlterConfigsRequest;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;

/**
 * Applies tidelog.max.metadata.bytes. QuorumController does not show its records before it writes
 * them, so requests are checked by their own size in the heap.
 */
final class MetadataBudget implements TopicsListener {
  private final MetadataCache cache;
  private final Limit limit;
  private final MetadataShares shares;

  MetadataBudget(MetadataCache cache) {
    this.cache = cache;
    this.limit = cache.limits().metadataBytes();
    this.shares = new MetadataShares(limit);
  }

  MetadataShares shares() {
    return shares;
  }

  @Override
  public void changed(MetadataDelta delta, MetadataImage image) {
    shares.count(
        MetadataSize.growth(delta, image).bytes(), MetadataSize.configuredBy(delta), image);
  }

  /** A handler that runs the given one unless the request might add more than fits. */
  RequestHandler before(RequestHandler handler) {
    return (request, responder) -> {
      if (!limit.hasRoomFor(request.heapBytes())) {
        MetadataImage image = cache.image();
        if (addsConfigs(request.body(), image)) {
          shares.checkConfigs(request.heapBytes(), ClientName.of(request));
        } else if (addsSecurity(request.body(), image)) {
          shares.checkSecurity(request.heapBytes(), image);
        }
      }
      handler.handle(request, responder);
    };
  }

  private static boolean addsConfigs(AbstractRequest request, MetadataImage image) {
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
    }
    return request instanceof CreateTopicsRequest create
        && create.data().topics().stream()
            .anyMatch(topic -> !topic.configs().isEmpty() && !Topic.isInternal(topic.name()));
  }

  private static boolean addsSecurity(AbstractRequest request, MetadataImage image) {
    if (request instanceof AlterClientQuotasRequest quotas) {
      for (ClientQuotaAlteration entry : quotas.entries()) {
        if (!image.clientQuotas().entities().containsKey(entry.entity())
            && entry.ops().stream().anyMatch(step -> step.value() != null)) {
          return true;
        }
      }
    } else if (request instanceof AlterUserScramCredentialsRequest credentials) {
      return credentials.data().upsertions().stream()
          .anyMatch(user ->
              image.scram().mechanisms().values().stream()
                  .noneMatch(users -> users.containsKey(user.name())));
    }
    return request.apiKey() == ApiKeys.CREATE_ACLS;
  }

  private static ConfigResource resource(byte type, String name) {
    return new ConfigResource(ConfigResource.Type.forId(type), name);
  }

  private static boolean isLonger(
      MetadataImage image, ConfigResource resource, String name, String value) {
    String stored = image.configs().configMapForResource(resource).get(name);
    return value != null
        && MetadataSize.isCounted(resource, name)
        && (stored == null || value.length() > stored.length());
  }
}
