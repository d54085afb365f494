package io.tidelog.handler.config;

import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.MetadataCache;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.requests.DescribeClientQuotasRequest;

/** DescribeClientQuotas: returns the quotas of the entities that match a filter. */
final class DescribeClientQuotasHandler implements RequestHandler {
  private final MetadataCache cache;

  DescribeClientQuotasHandler(MetadataCache cache) {
    this.cache = cache;
  }

  @Override
  public void handle(Request request, Responder responder) {
    DescribeClientQuotasRequest requested = request.body(DescribeClientQuotasRequest.class);
    try {
      responder.complete(cache.image().clientQuotas().describe(requested.data()));
    } catch (ApiException rejected) {
      responder.fail(rejected);
    }
  }
}
