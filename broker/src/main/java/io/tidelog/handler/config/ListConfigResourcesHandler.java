package io.tidelog.handler.config;

import io.tidelog.handler.common.Brokers;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.MetadataCache;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ListConfigResourcesResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListConfigResourcesRequest;

/**
 * ListConfigResources: lists all topics, the brokers and their loggers, and the groups and client
 * metrics subscriptions that have configs.
 */
final class ListConfigResourcesHandler implements RequestHandler {
  private static final List<ConfigResource.Type> OF_BROKER =
      List.of(ConfigResource.Type.BROKER, ConfigResource.Type.BROKER_LOGGER);

  /** Resources of these types exist only while they have configs. */
  private static final Set<ConfigResource.Type> NAMED_BY_CONFIGS =
      Set.of(ConfigResource.Type.GROUP, ConfigResource.Type.CLIENT_METRICS);

  private final MetadataCache cache;

  ListConfigResourcesHandler(MetadataCache cache) {
    this.cache = cache;
  }

  @Override
  public void handle(Request request, Responder responder) {
    ListConfigResourcesRequest requested = request.body(ListConfigResourcesRequest.class);
    Set<Byte> supported = requested.supportedResourceTypes();
    Set<Byte> wanted = new TreeSet<>(requested.data().resourceTypes());
    if (wanted.isEmpty()) {
      wanted.addAll(supported);
    }
    ListConfigResourcesResponseData body = new ListConfigResourcesResponseData();
    if (!supported.containsAll(wanted)) {
      responder.complete(body.setErrorCode(Errors.UNSUPPORTED_VERSION.code()));
      return;
    }
    List<ListConfigResourcesResponseData.ConfigResource> resources = new ArrayList<>();
    if (wanted.contains(ConfigResource.Type.TOPIC.id())) {
      cache
          .all()
          .forEach(topic -> resources.add(resource(ConfigResource.Type.TOPIC, topic.name())));
    }
    for (ConfigResource.Type type : OF_BROKER) {
      if (wanted.contains(type.id())) {
        brokerIds(request).forEach(id -> resources.add(resource(type, id)));
      }
    }
    cache.image().configs().resourceData().keySet().stream()
        .filter(resource -> NAMED_BY_CONFIGS.contains(resource.type()))
        .filter(resource -> wanted.contains(resource.type().id()))
        .forEach(resource -> resources.add(resource(resource.type(), resource.name())));
    responder.complete(body.setConfigResources(resources));
  }

  private List<String> brokerIds(Request request) {
    return cache.settings().isCluster()
        ? Brokers.registered(cache.image(), request.listenerName()).stream()
            .map(Node::idString)
            .toList()
        : List.of(cache.configs().thisBroker().name());
  }

  private static ListConfigResourcesResponseData.ConfigResource resource(
      ConfigResource.Type type, String name) {
    return new ListConfigResourcesResponseData.ConfigResource()
        .setResourceType(type.id())
        .setResourceName(name);
  }
}
