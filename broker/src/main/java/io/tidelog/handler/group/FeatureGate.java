package io.tidelog.handler.group;

import io.tidelog.protocol.RequestHandler;
import io.tidelog.replica.MetadataCache;
import org.apache.kafka.common.protocol.Errors;

/**
 * Makes APIs return UNSUPPORTED_VERSION while the level of a feature is 0, or if the settings do
 * not enable them.
 */
record FeatureGate(MetadataCache cache, String feature, boolean isEnabled) {

  RequestHandler before(RequestHandler handler) {
    return (request, responder) -> {
      Short level = cache.image().features().finalizedVersions().get(feature);
      if (!isEnabled || level == null || level < 1) {
        responder.fail(Errors.UNSUPPORTED_VERSION.exception());
      } else {
        handler.handle(request, responder);
      }
    };
  }
}
