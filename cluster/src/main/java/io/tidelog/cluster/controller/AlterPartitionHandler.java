package io.tidelog.cluster.controller;

import io.tidelog.cluster.net.RaiseEpochsTag;
import io.tidelog.metadata.MetadataRecords;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AlterPartitionRequest;
import org.apache.kafka.controller.QuorumController;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/** Passes AlterPartition to the controller, and carries out a {@link RaiseEpochsTag}. */
record AlterPartitionHandler(QuorumController controller, ControllerImage image)
    implements RequestHandler {
  @Override
  public void handle(Request request, Responder responder) {
    AlterPartitionRequestData body = request.body(AlterPartitionRequest.class).data();
    // The controller fails this call for a stale broker epoch.
    responder.completeWhenDone(
        controller
            .alterPartition(Contexts.of(request), body)
            .thenCompose(response ->
                RaiseEpochsTag.of(body)
                    .map(tag -> raise(tag.by()).thenApply(done -> tag.addTo(response)))
                    .orElseGet(() -> CompletableFuture.completedFuture(response))));
  }

  private CompletableFuture<?> raise(int by) {
    ControllerInternals internals = new ControllerInternals(controller);
    return internals.write("raiseLeaderEpochs", () -> records(internals, by));
  }

  /** Runs on the controller's thread and reads its state, because an image may have an old ISR. */
  private List<ApiMessageAndVersion> records(ControllerInternals internals, int by) {
    MetadataImage current = image.current();
    if (current.features().isEmpty()) {
      throw Errors.NOT_CONTROLLER.exception("This controller is still loading the metadata.");
    }
    return current.topics().topicsById().keySet().stream()
        .flatMap(topic ->
            MetadataRecords.raisedEpochs(current, topic, internals::partition, by).stream())
        .toList();
  }
}
