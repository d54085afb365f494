package io.tidelog.handler.group;

import io.tidelog.protocol.RequestHandler;
import io.tidelog.replica.MetadataCache;
import org.apache.kafka.common.protocol.Errors;

/** Makes APIs return UNSUPPORTED_VERSION while the level of a feature is 0. */
record FeatureGate(MetadataCache cache, String feature) {

  RequestHandler before(RequestHandler handler) {
    return (request, responder) -> {
      Short level = cache.image().features().finalizedVersions().get(feature);
      if (level == null || level < 1) {
        responder.fail(Errors.UNSUPPORTED_VERSION.exception());
      } else {
        handler.handle(request, responder);
      }
    };
  }
}
