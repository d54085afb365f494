package io.tidelog.handler.txn;

import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;

/** Old request versions do not know PRODUCER_FENCED and get INVALID_PRODUCER_EPOCH instead. */
final class FencedErrors {
  private FencedErrors() {}

  static Errors forVersion(AbstractRequest request, Errors error) {
    return error == Errors.PRODUCER_FENCED && request.version() < firstVersion(request.apiKey())
        ? Errors.INVALID_PRODUCER_EPOCH
        : error;
  }

  /** The first version of an API that knows PRODUCER_FENCED. */
  private static int firstVersion(ApiKeys api) {
    return api == ApiKeys.INIT_PRODUCER_ID ? 4 : 2;
  }
}
