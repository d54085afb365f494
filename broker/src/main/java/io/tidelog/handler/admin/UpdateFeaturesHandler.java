package io.tidelog.handler.admin;

import io.tidelog.controller.Controller;
import io.tidelog.controller.FeatureUpdate;
import io.tidelog.controller.FeatureUpdate.Range;
import io.tidelog.controller.FeatureUpdate.Step;
import io.tidelog.protocol.BrokerFacts;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletionException;
import org.apache.kafka.clients.admin.FeatureUpdate.UpgradeType;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.UpdateFeaturesRequestData;
import org.apache.kafka.common.message.UpdateFeaturesRequestData.FeatureUpdateKey;
import org.apache.kafka.common.message.UpdateFeaturesResponseData;
import org.apache.kafka.common.message.UpdateFeaturesResponseData.UpdatableFeatureResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.UpdateFeaturesRequest;

/** UpdateFeatures: applies all feature level changes of a request, or none. */
final class UpdateFeaturesHandler implements RequestHandler {
  private static final short LAST_VERSION_WITH_RESULTS = 1;

  private final Controller controller;
  private final BrokerFacts facts;

  /**
   * @param facts supplies the supported levels
   */
  UpdateFeaturesHandler(Controller controller, BrokerFacts facts) {
    this.controller = controller;
    this.facts = facts;
  }

  @Override
  public void handle(Request request, Responder responder) {
    UpdateFeaturesRequestData requested = request.body(UpdateFeaturesRequest.class).data();
    Controller.Mode mode = Controller.Mode.of(requested.validateOnly());
    responder.completeWhenDone(
        controller
            .updateFeatures(update(requested), mode)
            .handle((done, failure) -> response(requested, request.version(), failure)));
  }

  private FeatureUpdate update(UpdateFeaturesRequestData requested) {
    Map<String, Step> steps = new HashMap<>();
    for (FeatureUpdateKey update : requested.featureUpdates()) {
      steps.put(
          update.feature(),
          new Step(update.maxVersionLevel(), UpgradeType.fromCode(update.upgradeType())));
    }
    Map<String, Range> supported = new HashMap<>();
    facts
        .supportedFeatures()
        .forEach((name, range) -> supported.put(name, new Range(range.lowest(), range.highest())));
    return new FeatureUpdate(steps, supported);
  }

  private static UpdateFeaturesResponseData response(
      UpdateFeaturesRequestData requested, short version, Throwable failure) {
    UpdateFeaturesResponseData body = new UpdateFeaturesResponseData().setErrorMessage(null);
    if (failure != null) {
      Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
      if (!(cause instanceof ApiException)) {
        throw new CompletionException(cause);
      }
      return body.setErrorCode(Errors.forException(cause).code())
          .setErrorMessage(
              "The update failed for all features since the following feature had an error: "
                  + cause.getMessage());
    }
    if (version <= LAST_VERSION_WITH_RESULTS) {
      for (FeatureUpdateKey update : requested.featureUpdates()) {
        body.results().add(new UpdatableFeatureResult().setFeature(update.feature()));
      }
    }
    return body;
  }
}
