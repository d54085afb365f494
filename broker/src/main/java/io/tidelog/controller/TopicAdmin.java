package io.tidelog.controller;

import io.tidelog.config.ConfigEdit;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.protocol.ApiMessage;

/** The former entry point of {@link Controller}, until all callers have switched. */
public final class TopicAdmin {
  /** See {@link Controller.Mode}. */
  public enum Intent {
    CARRY_OUT,
    CHECK
  }

  private final Controller controller;

  public TopicAdmin(Controller controller) {
    this.controller = controller;
  }

  private static Controller.Mode mode(Intent intent) {
    return Controller.Mode.of(intent == Intent.CHECK);
  }

  public CompletableFuture<List<Outcome<CreatedTopic>>> create(
      List<NewTopic> topics, Intent intent) {
    return controller.createTopics(topics, mode(intent));
  }

  public CompletableFuture<List<Outcome<Void>>> grow(List<MorePartitions> requests, Intent intent) {
    return controller.createPartitions(requests, mode(intent));
  }

  public CompletableFuture<List<Outcome<Void>>> delete(List<Uuid> ids) {
    return controller.deleteTopics(ids);
  }

  public CompletableFuture<Map<ConfigResource, Outcome<Void>>> alter(
      Map<ConfigResource, ConfigEdit> edits, Intent intent) {
    return controller.alterConfigs(edits, mode(intent));
  }

  public CompletableFuture<Void> updateFeatures(FeatureUpdate update, Intent intent) {
    return controller.updateFeatures(update, mode(intent));
  }

  public CompletableFuture<Void> alterQuotas(List<QuotaEdit> edits, Intent intent) {
    return controller.alterQuotas(edits, mode(intent));
  }

  public CompletableFuture<Map<String, Outcome<ApiMessage>>> alterCredentials(
      AlterUserScramCredentialsRequestData request) {
    return controller.alterCredentials(request);
  }
}
