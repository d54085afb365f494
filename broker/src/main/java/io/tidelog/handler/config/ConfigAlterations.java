package io.tidelog.handler.config;

import io.tidelog.config.ConfigEdit;
import io.tidelog.controller.Controller;
import io.tidelog.controller.Outcome;
import io.tidelog.coordinator.group.GroupConfigs;
import io.tidelog.handler.common.ApiErrors;
import io.tidelog.handler.common.Unique;
import io.tidelog.protocol.Request;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

/**
 * The config changes of one request.
 *
 * @param edits the well-formed changes, by resource
 * @param rejected the errors of the other resources
 */
record ConfigAlterations(
    Map<ConfigResource, ConfigEdit> edits, Map<ConfigResource, ApiError> rejected) {

  /**
   * Parses the entries of a request. A resource that occurs twice, or that the client may not
   * alter, is rejected.
   *
   * @param edit parses one entry; throws an API exception if it is invalid
   */
  static <T> ConfigAlterations of(
      Collection<T> parts,
      Function<T, ConfigResource> resource,
      Function<T, ConfigEdit> edit,
      ConfigAccess access) {
    Unique<ConfigResource, T> unique = Unique.of(parts, resource);
    Map<ConfigResource, ConfigEdit> edits = new LinkedHashMap<>();
    Map<ConfigResource, ApiError> rejected = new HashMap<>();
    ApiError twice =
        new ApiError(Errors.INVALID_REQUEST, "Each resource must appear at most once.");
    unique.duplicates().forEach(duplicate -> rejected.put(duplicate, twice));
    unique
        .parts()
        .forEach(
            (key, part) -> {
              try {
                ConfigEdit parsed = edit.apply(part);
                access.requireAlter(key);
                edits.put(key, parsed);
              } catch (ApiException e) {
                rejected.put(key, ApiError.fromThrowable(e));
              }
            });
    return new ConfigAlterations(edits, rejected);
  }

  /** Adds the validation of group configs to the edits. */
  ConfigAlterations checkedBy(GroupConfigs groups) {
    Map<ConfigResource, ConfigEdit> checked = new LinkedHashMap<>(edits);
    checked.replaceAll(
        (resource, edit) ->
            resource.type() == ConfigResource.Type.GROUP ? checked(edit, groups) : edit);
    return new ConfigAlterations(checked, rejected);
  }

  private static ConfigEdit checked(ConfigEdit edit, GroupConfigs groups) {
    return current -> {
      Map<String, String> wanted = edit.apply(current);
      groups.check(wanted);
      return wanted;
    };
  }

  /** Submits the edits. The result has every resource of the request. */
  CompletableFuture<Map<ConfigResource, ApiError>> apply(
      ConfigWriter writer, Request request, Controller.Mode mode) {
    return writer.write(request, edits, mode).thenApply(this::all);
  }

  private Map<ConfigResource, ApiError> all(Map<ConfigResource, Outcome<Void>> outcomes) {
    Map<ConfigResource, ApiError> all = new HashMap<>(rejected);
    outcomes.forEach((resource, outcome) -> all.put(resource, ApiErrors.of(outcome)));
    return all;
  }

  /** Rejects duplicate config names. */
  static <T> Collection<T> eachOnce(Collection<T> configs, Function<T, String> name) {
    if (!Unique.of(configs, name).duplicates().isEmpty()) {
      throw new InvalidRequestException("Error due to duplicate config keys");
    }
    return configs;
  }
}
