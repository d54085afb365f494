package io.tidelog.handler.config;

import io.tidelog.config.ClientMetrics;
import io.tidelog.config.ConfigEdit;
import io.tidelog.config.ConfigSteps;
import io.tidelog.config.ConfigSteps.Step;
import io.tidelog.config.ConfigSteps.Verb;
import io.tidelog.config.ServerConfigs;
import io.tidelog.config.TopicConfigs;
import io.tidelog.controller.Controller;
import io.tidelog.coordinator.group.GroupConfigs;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.security.acl.AccessControl;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.IncrementalAlterConfigsRequest;

/** IncrementalAlterConfigs: changes individual configs and keeps the others. */
final class IncrementalAlterConfigsHandler implements RequestHandler {
  private final ConfigWriter writer;
  private final GroupConfigs groups;
  private final AccessControl access;

  IncrementalAlterConfigsHandler(ConfigWriter writer, GroupConfigs groups, AccessControl access) {
    this.writer = writer;
    this.groups = groups;
    this.access = access;
  }

  @Override
  public void handle(Request request, Responder responder) {
    IncrementalAlterConfigsRequestData requested =
        request.body(IncrementalAlterConfigsRequest.class).data();
    responder.completeWhenDone(
        ConfigAlterations.of(
                requested.resources(),
                IncrementalAlterConfigsHandler::resource,
                IncrementalAlterConfigsHandler::edit,
                new ConfigAccess(access, request))
            .checkedBy(groups)
            .apply(writer, request, Controller.Mode.of(requested.validateOnly())),
        errors -> response(requested, errors));
  }

  private static ConfigResource resource(AlterConfigsResource part) {
    return new ConfigResource(ConfigResource.Type.forId(part.resourceType()), part.resourceName());
  }

  private static ConfigEdit edit(AlterConfigsResource part) {
    Collection<AlterableConfig> configs =
        ConfigAlterations.eachOnce(part.configs(), AlterableConfig::name);
    List<String> withoutValue =
        configs.stream()
            .filter(config -> config.value() == null)
            .filter(config -> config.configOperation() != OpType.DELETE.id())
            .map(AlterableConfig::name)
            .toList();
    if (!withoutValue.isEmpty()) {
      throw new InvalidRequestException(
          "Null value not supported for : " + String.join(", ", withoutValue));
    }
    return new ConfigSteps(
        configs.stream().map(IncrementalAlterConfigsHandler::step).toList(), keys(part)::get);
  }

  private static Map<String, ConfigKey> keys(AlterConfigsResource part) {
    return switch (ConfigResource.Type.forId(part.resourceType())) {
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

  private static IncrementalAlterConfigsResponseData response(
      IncrementalAlterConfigsRequestData requested, Map<ConfigResource, ApiError> errors) {
    IncrementalAlterConfigsResponseData body = new IncrementalAlterConfigsResponseData();
    for (AlterConfigsResource part : requested.resources()) {
      ApiError error = errors.get(resource(part));
      body.responses()
          .add(
              new AlterConfigsResourceResponse()
                  .setResourceType(part.resourceType())
                  .setResourceName(part.resourceName())
                  .setErrorCode(error.error().code())
                  .setErrorMessage(error.message()));
    }
    return body;
  }
}
