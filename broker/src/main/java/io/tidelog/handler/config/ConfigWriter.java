package io.tidelog.handler.config;

import io.tidelog.config.ConfigEdit;
import io.tidelog.controller.Controller;
import io.tidelog.controller.Outcome;
import io.tidelog.protocol.Request;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.config.ConfigResource;

/** Stores the config edits of a request that its client is authorized for. */
interface ConfigWriter {
  /** Returns the outcome for each of the edited resources. */
  CompletableFuture<Map<ConfigResource, Outcome<Void>>> write(
      Request request, Map<ConfigResource, ConfigEdit> edits, Controller.Mode mode);
}
