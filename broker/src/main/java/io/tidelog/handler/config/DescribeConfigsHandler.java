package io.tidelog.handler.config;

import io.tidelog.config.ConfigDescriber;
import io.tidelog.config.ConfigLookup;
import io.tidelog.config.ConfigValue;
import io.tidelog.config.DescribedConfig;
import io.tidelog.config.TopicConfigs;
import io.tidelog.coordinator.group.GroupConfigs;
import io.tidelog.healing.Healer;
import io.tidelog.healing.UnavailableConfigs;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.MetadataCache;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import io.tidelog.storage.limit.Limit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.DescribeConfigsRequest;
import org.apache.kafka.image.MetadataImage;

/** Describes topics, groups, client metrics, brokers and loggers. Each resource fails alone. */
final class DescribeConfigsHandler implements RequestHandler {
  /** The heap for one config or synonym of a response, without its value. */
  private static final int CONFIG_BYTES = 120;

  /** So many resources of a request are described only once, however often it names them. */
  private static final int MAX_REMEMBERED = 64;

  private final MetadataCache cache;
  private final ConfigDescriber describer;
  private final Supplier<GroupConfigs> groups;
  private final AccessControl access;
  private final boolean hasReplicas;

  DescribeConfigsHandler(
      MetadataCache cache,
      Supplier<GroupConfigs> groups,
      AccessControl access,
      boolean hasReplicas) {
    this.groups = groups;
    this.hasReplicas = hasReplicas;
    this.cache = cache;
    this.describer = new ConfigDescriber(cache.configs());
    this.access = access;
  }

  @Override
  public void handle(Request request, Responder responder) {
    DescribeConfigsRequestData query = request.body(DescribeConfigsRequest.class).data();
    MetadataImage image = cache.image();
    Limit memory = cache.limits().requestMemoryBytes();
    List<DescribeConfigsResult> results = new ArrayList<>();
    Map<ConfigResource, List<DescribeConfigsResourceResult>> described = new HashMap<>();
    long bytes = 0;
    for (DescribeConfigsResource resource : query.resources()) {
      DescribeConfigsResult result = describe(request, image, resource, described);
      results.add(result);
      // A few bytes of the request can ask for hundreds of configs, any number of times.
      for (DescribeConfigsResourceResult config : result.configs()) {
        bytes += CONFIG_BYTES * (1L + config.synonyms().size());
        bytes += config.value() == null ? 0 : config.value().length();
        bytes += config.documentation() == null ? 0 : config.documentation().length();
      }
      if (bytes > 2 * memory.max()) {
        throw new PolicyViolationException(memory.reject("the response to " + request));
      }
    }
    responder.complete(new DescribeConfigsResponseData().setResults(results));
  }

  private DescribeConfigsResult describe(
      Request request,
      MetadataImage image,
      DescribeConfigsResource resource,
      Map<ConfigResource, List<DescribeConfigsResourceResult>> described) {
    DescribeConfigsRequestData query = request.body(DescribeConfigsRequest.class).data();
    DescribeConfigsResult result =
        new DescribeConfigsResult()
            .setResourceType(resource.resourceType())
            .setResourceName(resource.resourceName());
    try {
      ConfigResource key =
          new ConfigResource(
              ConfigResource.Type.forId(resource.resourceType()), resource.resourceName());
      new ConfigAccess(access, request).requireDescribe(key);
      List<DescribeConfigsResourceResult> all = described.get(key);
      if (all == null) {
        all =
            configsOf(request, image, resource).stream()
                .map(config -> config.toResult(query))
                .toList();
        if (described.size() < MAX_REMEMBERED || key.type() == ConfigResource.Type.BROKER) {
          described.put(key, all);
        }
      }
      List<String> names = resource.configurationKeys();
      return result.setConfigs(
          names == null || names.isEmpty()
              ? all
              : all.stream().filter(config -> names.contains(config.name())).toList());
    } catch (ApiException e) {
      ApiError error = ApiError.fromThrowable(e);
      return result.setErrorCode(error.error().code()).setErrorMessage(error.message());
    }
  }

  private List<DescribedConfig> configsOf(
      Request request, MetadataImage image, DescribeConfigsResource resource) {
    String name = resource.resourceName();
    return switch (ConfigResource.Type.forId(resource.resourceType())) {
      case TOPIC -> ofTopic(image, name);
      case BROKER -> ofBroker(request, image, name);
      case GROUP -> ofGroup(image, name);
      case CLIENT_METRICS -> ofClientMetrics(image, name);
      case BROKER_LOGGER -> new LoggerLevels(cache).describe(name);
      default ->
          throw new InvalidRequestException(
              "Unsupported resource type: "
                  + ConfigResource.Type.forId(resource.resourceType())
                  + ".");
    };
  }

  private List<DescribedConfig> ofTopic(MetadataImage image, String name) {
    Topic.validate(name);
    if (image.topics().getTopic(name) == null) {
      throw Errors.UNKNOWN_TOPIC_OR_PARTITION.exception();
    }
    return describer.topic(
        image.configs(), image.configs().configMapForResource(ConfigLookup.topic(name)));
  }

  private List<DescribedConfig> ofGroup(MetadataImage image, String name) {
    if (name.isEmpty()) {
      throw new InvalidRequestException("Group name must not be empty.");
    }
    Map<String, String> own = image.configs().configMapForResource(ConfigLookup.group(name));
    List<DescribedConfig> configs = new ArrayList<>();
    for (ConfigKey key : GroupConfigs.keys()) {
      DescribedConfig config = groupConfig(image, own, key);
      if (!key.internalConfig || config.synonyms().get(0).source() != ConfigSource.DEFAULT_CONFIG) {
        configs.add(config);
      }
    }
    return configs;
  }

  private DescribedConfig groupConfig(MetadataImage image, Map<String, String> own, ConfigKey key) {
    List<ConfigValue> synonyms = new ArrayList<>();
    if (own.containsKey(key.name)) {
      synonyms.add(new ConfigValue(key.name, own.get(key.name), ConfigSource.DYNAMIC_GROUP_CONFIG));
    }
    ConfigKey broker = GroupConfigs.serverKey(key);
    synonyms.addAll(cache.configs().ofServer(image.configs(), List.of(broker.name)));
    synonyms.add(
        new ConfigValue(broker.name, TopicConfigs.defaultOf(broker), ConfigSource.DEFAULT_CONFIG));
    String first = synonyms.get(0).value();
    return DescribedConfig.of(
        key, own.containsKey(key.name) ? first : groups.get().ofServer(key, first), synonyms);
  }

  private List<DescribedConfig> ofClientMetrics(MetadataImage image, String name) {
    if (name.isEmpty()) {
      throw new InvalidRequestException("Client metrics subscription name must not be empty.");
    }
    return describer.clientMetrics(image.configs(), name);
  }

  private List<DescribedConfig> ofBroker(Request request, MetadataImage image, String name) {
    if (name.isEmpty()) {
      return describer.allBrokers(image.configs());
    }
    checkId(name);
    List<DescribedConfig> all = new ArrayList<>(describer.thisBroker(image.configs()));
    if (hasReplicas) {
      List<Healer.Unavailable> replicas = Healer.toGiveUp(cache);
      all.add(state(UnavailableConfigs.COUNT, Integer.toString(replicas.size())));
      for (Healer.Unavailable one : replicas) {
        if (access.allowsQuietly(request, Permission.DESCRIBE_TOPIC, one.partition().topic())) {
          all.add(state(UnavailableConfigs.name(one.partition()), UnavailableConfigs.value(one)));
        }
      }
    }
    return all;
  }

  /** It has the source of a default, so that tools do not copy it to another broker. */
  private static DescribedConfig state(String name, String value) {
    return new DescribedConfig(name, ConfigDef.Type.STRING, null, value, List.of(), true);
  }

  private void checkId(String name) {
    String expected = cache.configs().thisBroker().name();
    if (!name.equals(expected)) {
      throw new InvalidRequestException(
          "Unexpected broker id, expected %s or empty string, but received %s."
              .formatted(expected, name));
    }
  }
}
