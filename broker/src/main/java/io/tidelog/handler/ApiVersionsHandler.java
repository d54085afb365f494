package io.tidelog.handler;

import io.tidelog.protocol.BrokerFacts;
import io.tidelog.protocol.BrokerFacts.FeatureRange;
import io.tidelog.protocol.BrokerFacts.FinalizedFeatures;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.protocol.SupportedApis;
import java.util.Map;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.FinalizedFeatureKey;
import org.apache.kafka.common.message.ApiVersionsResponseData.FinalizedFeatureKeyCollection;
import org.apache.kafka.common.message.ApiVersionsResponseData.SupportedFeatureKey;
import org.apache.kafka.common.message.ApiVersionsResponseData.SupportedFeatureKeyCollection;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiVersionsRequest;

/**
 * ApiVersions: lists the supported APIs and features. A version that is too new gets
 * UNSUPPORTED_VERSION and the versions of ApiVersions itself, so that the client can retry on the
 * same connection. An invalid client software name (KIP-511) gets INVALID_REQUEST, and a client
 * that expects another broker (KIP-1242) gets REBOOTSTRAP_REQUIRED.
 */
final class ApiVersionsHandler implements RequestHandler {
  private static final int MAX_SOFTWARE_CHARS = 64;

  /** Clients up to this version reject a feature range that starts at level 0. */
  private static final short LAST_VERSION_WITHOUT_LEVEL_0 = 3;

  private final SupportedApis supportedApis;
  private final BrokerFacts facts;

  ApiVersionsHandler(SupportedApis supportedApis, BrokerFacts facts) {
    this.supportedApis = supportedApis;
    this.facts = facts;
  }

  @Override
  public void handle(Request request, Responder responder) {
    ApiVersionsRequest requested = request.body(ApiVersionsRequest.class);
    Errors error = check(requested);
    if (error == Errors.NONE) {
      request.peer().setKnowsApiVersions();
      ApiVersionsRequestData client = requested.data();
      request
          .peer()
          .setSoftware(
              new ClientInformation(
                  shortened(client.clientSoftwareName()),
                  shortened(client.clientSoftwareVersion())));
      responder.complete(describeBroker(request.version()));
    } else {
      responder.complete(requested.getErrorResponse(0, error.exception()));
    }
  }

  /** The connection keeps it. */
  private static String shortened(String name) {
    return name.substring(0, Math.min(name.length(), MAX_SOFTWARE_CHARS));
  }

  private Errors check(ApiVersionsRequest requested) {
    if (requested.hasUnsupportedRequestVersion()) {
      return Errors.UNSUPPORTED_VERSION;
    }
    if (!requested.isValid()) {
      return Errors.INVALID_REQUEST;
    }
    return expectsAnotherBroker(requested.data()) ? Errors.REBOOTSTRAP_REQUIRED : Errors.NONE;
  }

  private boolean expectsAnotherBroker(ApiVersionsRequestData client) {
    return client.clusterId() != null
        && !(client.clusterId().equals(facts.clusterId()) && client.nodeId() == facts.nodeId());
  }

  private ApiVersionsResponseData describeBroker(short version) {
    FinalizedFeatures finalized = facts.finalizedFeatures();
    return new ApiVersionsResponseData()
        .setApiKeys(supportedApis.advertised())
        .setSupportedFeatures(supported(facts.supportedFeatures(), version))
        .setFinalizedFeatures(levels(finalized.levels()))
        .setFinalizedFeaturesEpoch(finalized.epoch());
  }

  private static SupportedFeatureKeyCollection supported(
      Map<String, FeatureRange> ranges, short version) {
    SupportedFeatureKeyCollection keys = new SupportedFeatureKeyCollection(ranges.size());
    ranges.forEach((name, range) -> {
      if (range.lowest() > 0 || version > LAST_VERSION_WITHOUT_LEVEL_0) {
        keys.add(
            new SupportedFeatureKey()
                .setName(name)
                .setMinVersion(range.lowest())
                .setMaxVersion(range.highest()));
      }
    });
    return keys;
  }

  private static FinalizedFeatureKeyCollection levels(Map<String, Short> levels) {
    FinalizedFeatureKeyCollection keys = new FinalizedFeatureKeyCollection(levels.size());
    levels.forEach((name, level) -> {
      if (level != 0) {
        keys.add(
            new FinalizedFeatureKey()
                .setName(name)
                .setMinVersionLevel(level)
                .setMaxVersionLevel(level));
      }
    });
    return keys;
  }
}
