package io.tidelog.handler.config;

import io.tidelog.config.ConfigEdit;
import io.tidelog.config.ConfigLookup;
import io.tidelog.config.ConfigRules;
import io.tidelog.controller.Controller;
import io.tidelog.controller.Outcome;
import io.tidelog.coordinator.group.GroupConfigs;
import io.tidelog.coordinator.group.GroupSettings;
import io.tidelog.handler.common.Background;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.replica.MetadataCache;
import io.tidelog.security.acl.AccessControl;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.image.MetadataImage;

/** The config APIs on a controller listener. They parse and authorize requests as on a broker. */
public final class ControllerConfigApis {
  private final MetadataCache cache;
  private final Store store;
  private final boolean isForwarded;

  /** Stores a part of an AlterConfigs or IncrementalAlterConfigs request. */
  public interface Store {
    /** Validates the configs of topics, and returns the result for each of the resources. */
    CompletableFuture<Map<ConfigResource, ApiError>> alter(
        Request request, Set<ConfigResource> resources);
  }

  private ControllerConfigApis(MetadataCache cache, Store store, boolean isForwarded) {
    this.cache = cache;
    this.store = store;
    this.isForwarded = isForwarded;
  }

  /**
   * @param isForwarded whether the handlers are for requests that a broker has forwarded
   * @param background runs the handlers
   */
  public static Map<ApiKeys, RequestHandler> handlers(
      MetadataCache cache,
      AccessControl access,
      Store store,
      boolean isForwarded,
      Executor background) {
    ConfigWriter writer = new ControllerConfigApis(cache, store, isForwarded)::write;
    // Loading the group coordinator's settings would slow the startup of a controller.
    Supplier<GroupConfigs> groups =
        () -> new GroupConfigs(GroupSettings.of(cache.settings().explicit()));
    return Map.of(
        ApiKeys.DESCRIBE_CONFIGS,
        on(background, () -> new DescribeConfigsHandler(cache, access)),
        ApiKeys.ALTER_CONFIGS,
        on(background, () -> new AlterConfigsHandler(writer, groups.get(), access)),
        ApiKeys.INCREMENTAL_ALTER_CONFIGS,
        on(background, () -> new IncrementalAlterConfigsHandler(writer, groups.get(), access)));
  }

  private static RequestHandler on(Executor background, Supplier<RequestHandler> handler) {
    return (request, responder) ->
        Background.run(background, responder, () -> handler.get().handle(request, responder));
  }

  private CompletableFuture<Map<ConfigResource, Outcome<Void>>> write(
      Request request, Map<ConfigResource, ConfigEdit> edits, Controller.Mode unused) {
    Map<ConfigResource, Outcome<Void>> outcomes = new HashMap<>();
    Set<ConfigResource> accepted = new HashSet<>();
    edits.forEach(
        (resource, edit) -> {
          try {
            validate(resource, edit);
            accepted.add(resource);
          } catch (ApiException e) {
            outcomes.put(resource, Outcome.rejected(e));
          }
        });
    return store
        .alter(request, accepted)
        .thenApply(
            errors -> {
              errors.forEach(
                  (resource, error) ->
                      outcomes.put(resource, new Outcome<>(null, error.exception())));
              return outcomes;
            });
  }

  /** A broker has already validated its own configs, and it may be a Kafka broker. */
  private void validate(ConfigResource resource, ConfigEdit edit) {
    boolean isOfOneBroker =
        resource.type() == ConfigResource.Type.BROKER && resource.name().matches("[0-9]{1,9}");
    if (resource.type() == ConfigResource.Type.TOPIC || (isOfOneBroker && isForwarded)) {
      return;
    }
    ConfigLookup lookup =
        isOfOneBroker
            ? new ConfigLookup(cache.settings().explicit(), Integer.parseInt(resource.name()))
            : cache.configs();
    MetadataImage image = cache.image();
    new ConfigRules(lookup)
        .check(image, resource, edit.apply(image.configs().configMapForResource(resource)));
  }
}
