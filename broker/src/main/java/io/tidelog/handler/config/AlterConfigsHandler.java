package io.tidelog.handler.config;

import io.tidelog.config.ConfigEdit;
import io.tidelog.controller.Controller;
import io.tidelog.coordinator.group.GroupConfigs;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.security.acl.AccessControl;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.AlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.AlterConfigsResponseData.AlterConfigsResourceResponse;
import org.apache.kafka.common.requests.AlterConfigsRequest;
import org.apache.kafka.common.requests.ApiError;

/** AlterConfigs: replaces all configs of a resource. Omitted configs return to their defaults. */
final class AlterConfigsHandler implements RequestHandler {
  private final ConfigWriter writer;
  private final GroupConfigs groups;
  private final AccessControl access;

  AlterConfigsHandler(ConfigWriter writer, GroupConfigs groups, AccessControl access) {
    this.writer = writer;
    this.groups = groups;
    this.access = access;
  }

  @Override
  public void handle(Request request, Responder responder) {
    AlterConfigsRequestData requested = request.body(AlterConfigsRequest.class).data();
    responder.completeWhenDone(
        ConfigAlterations.of(
                requested.resources(),
                AlterConfigsHandler::resource,
                AlterConfigsHandler::edit,
                new ConfigAccess(access, request))
            .checkedBy(groups)
            .apply(writer, request, Controller.Mode.of(requested.validateOnly())),
        errors -> response(requested, errors));
  }

  private static ConfigResource resource(AlterConfigsResource part) {
    return new ConfigResource(ConfigResource.Type.forId(part.resourceType()), part.resourceName());
  }

  private static ConfigEdit edit(AlterConfigsResource part) {
    Map<String, String> wanted = new TreeMap<>();
    TreeSet<String> withoutValue = new TreeSet<>();
    for (AlterableConfig config :
        ConfigAlterations.eachOnce(part.configs(), AlterableConfig::name)) {
      wanted.put(config.name(), config.value());
      if (config.value() == null) {
        withoutValue.add(config.name());
      }
    }
    if (!withoutValue.isEmpty()) {
      throw new InvalidRequestException(
          "Null value not supported for : " + String.join(", ", withoutValue));
    }
    return current -> wanted;
  }

  private static AlterConfigsResponseData response(
      AlterConfigsRequestData requested, Map<ConfigResource, ApiError> errors) {
    AlterConfigsResponseData body = new AlterConfigsResponseData();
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
