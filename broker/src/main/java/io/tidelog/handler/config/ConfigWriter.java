package io.tidelog.handler.config;

import io.tidelog.protocol.Request;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.requests.ApiError;

/** Stores the config changes that the handler has accepted. */
public interface ConfigWriter {
  /**
   * Throws an API exception for a change that {@link #write} would store although it is invalid. It
   * may read key stores.
   */
  default void validate(ConfigResource resource, ConfigChange change) {}

  /** Returns the result for each resource, once this node's metadata shows the changes. */
  CompletableFuture<Map<ConfigResource, ApiError>> write(
      Request request, Map<ConfigResource, ConfigChange> changes, boolean validateOnly);
}
