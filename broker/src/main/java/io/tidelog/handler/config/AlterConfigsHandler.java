package io.tidelog.handler.config;

import io.tidelog.config.ClientMetrics;
import io.tidelog.config.ConfigSteps;
import io.tidelog.config.ConfigSteps.Step;
import io.tidelog.config.ConfigSteps.Verb;
import io.tidelog.config.ServerConfigs;
import io.tidelog.config.TopicConfigs;
import io.tidelog.coordinator.group.GroupConfigs;
import io.tidelog.handler.common.Unique;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestFaults;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.MetadataCache;
import io.tidelog.security.acl.AccessControl;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AlterConfigsRequest;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.IncrementalAlterConfigsRequest;

/**
 * IncrementalAlterConfigs, which changes individual configs, and AlterConfigs, which replaces all
 * configs of a resource. Each resource succeeds or fails separately.
 */
record AlterConfigsHandler(
    MetadataCache cache, ConfigWriter writer, Supplier<GroupConfigs> groups, AccessControl access)
    implements RequestHandler {
  /** A controller compares each appended or subtracted item with all items of the list. */
  private static final int MAX_LIST_ITEMS = 20_000;

  /** A resource of either request. */
  private record Entry(byte type, String name, Collection<AlterableConfig> configs) {
    ConfigResource resource() {
      return new ConfigResource(ConfigResource.Type.forId(type), name);
    }
  }

  @Override
  public void handle(Request request, Responder responder) {
    List<Entry> entries = new ArrayList<>();
    boolean validateOnly;
    if (request.body() instanceof AlterConfigsRequest whole) {
      validateOnly = whole.validateOnly();
      for (var part : whole.data().resources()) {
        // The default operation is SET.
        List<AlterableConfig> configs =
            part.configs().stream()
                .map(each -> new AlterableConfig().setName(each.name()).setValue(each.value()))
                .toList();
        entries.add(new Entry(part.resourceType(), part.resourceName(), configs));
      }
    } else {
      var data = request.body(IncrementalAlterConfigsRequest.class).data();
      validateOnly = data.validateOnly();
      for (var part : data.resources()) {
        entries.add(new Entry(part.resourceType(), part.resourceName(), part.configs()));
      }
    }
    checkListItems(request, entries);
    Unique<ConfigResource, Entry> unique = Unique.of(entries, Entry::resource);
    Map<ConfigResource, ConfigChange> accepted = new LinkedHashMap<>();
    Map<ConfigResource, ApiError> errors = new HashMap<>();
    ApiError twice =
        new ApiError(Errors.INVALID_REQUEST, "Each resource must appear at most once.");
    unique.duplicates().forEach(resource -> errors.put(resource, twice));
    for (Entry entry : unique.parts().values()) {
      ConfigResource resource = entry.resource();
      try {
        ConfigChange change = parse(entry, request.apiKey() == ApiKeys.ALTER_CONFIGS);
        ConfigAccess client = new ConfigAccess(access, request);
        if (resource.type() == ConfigResource.Type.BROKER_LOGGER && !change.replacesAll()) {
          new LoggerLevels(cache)
              .alter(client, resource.name(), change.steps().steps(), validateOnly);
          errors.put(resource, ApiError.NONE);
        } else {
          client.requireAlter(resource);
          writer.validate(resource, change);
          accepted.put(resource, change);
        }
      } catch (ApiException e) {
        errors.put(resource, ApiError.fromThrowable(e));
      }
    }
    if (accepted.isEmpty()) { // Log levels can change while there is no active controller.
      responder.complete(response(request, entries, errors));
      return;
    }
    responder.completeWhenDone(
        writer.write(request, accepted, validateOnly),
        written -> {
          errors.putAll(written);
          return response(request, entries, errors);
        });
  }

  private static void checkListItems(Request request, List<Entry> entries) {
    long items =
        entries.stream()
            .flatMap(entry -> entry.configs().stream())
            .filter(config -> config.configOperation() != OpType.SET.id() && config.value() != null)
            .mapToLong(config -> config.value().chars().filter(c -> c == ',').count())
            .sum();
    if (items > MAX_LIST_ITEMS) {
      throw RequestFaults.rejected(
          request,
          new InvalidRequestException(
              "One request can append and subtract at most %d items.".formatted(MAX_LIST_ITEMS)));
    }
  }

  private ConfigChange parse(Entry entry, boolean replacesAll) {
    if (!Unique.of(entry.configs(), AlterableConfig::name).duplicates().isEmpty()) {
      throw new InvalidRequestException("Error due to duplicate config keys");
    }
    List<String> withoutValue =
        entry.configs().stream()
            .filter(
                config -> config.value() == null && config.configOperation() != OpType.DELETE.id())
            .map(AlterableConfig::name)
            .toList();
    if (!withoutValue.isEmpty()) {
      throw new InvalidRequestException(
          "Null value not supported for : " + String.join(", ", withoutValue));
    }
    ConfigResource.Type type = entry.resource().type();
    return new ConfigChange(
        new ConfigSteps(
            entry.configs().stream().map(AlterConfigsHandler::step).toList(),
            name -> keys(type).get(name)),
        replacesAll,
        // ConfigRules rejects a group without a name, whatever its configs.
        type == ConfigResource.Type.GROUP && !entry.name().isEmpty()
            ? wanted -> groups.get().check(wanted)
            : wanted -> {});
  }

  private static Map<String, ConfigKey> keys(ConfigResource.Type type) {
    return switch (type) {
      case BROKER -> ServerConfigs.keys();
      case GROUP ->
          GroupConfigs.keys().stream().collect(Collectors.toMap(key -> key.name, key -> key));
      case CLIENT_METRICS -> ClientMetrics.keys();
      default -> TopicConfigs.keys();
    };
  }

  private static Step step(AlterableConfig config) {
    OpType operation = OpType.forId(config.configOperation());
    if (operation == null) {
      throw new InvalidRequestException("Unknown operation type " + config.configOperation());
    }
    return new Step(Verb.valueOf(operation.name()), config.name(), config.value());
  }

  private static ApiMessage response(
      Request request, List<Entry> entries, Map<ConfigResource, ApiError> errors) {
    AlterConfigsResponseData whole = new AlterConfigsResponseData();
    IncrementalAlterConfigsResponseData incremental = new IncrementalAlterConfigsResponseData();
    for (Entry entry : entries) {
      ApiError error =
          errors.getOrDefault(entry.resource(), new ApiError(Errors.UNKNOWN_SERVER_ERROR));
      whole
          .responses()
          .add(
              new AlterConfigsResponseData.AlterConfigsResourceResponse()
                  .setResourceType(entry.type())
                  .setResourceName(entry.name())
                  .setErrorCode(error.error().code())
                  .setErrorMessage(error.message()));
      incremental
          .responses()
          .add(
              new IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse()
                  .setResourceType(entry.type())
                  .setResourceName(entry.name())
                  .setErrorCode(error.error().code())
                  .setErrorMessage(error.message()));
    }
    return request.apiKey() == ApiKeys.ALTER_CONFIGS ? whole : incremental;
  }
}
