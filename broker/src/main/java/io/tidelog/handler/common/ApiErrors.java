package io.tidelog.handler.common;

import io.tidelog.controller.Outcome;
import org.apache.kafka.common.requests.ApiError;

/** Converts the controller's results to the errors of a response. */
public final class ApiErrors {
  private ApiErrors() {}

  /** NONE if the controller accepted the change. */
  public static ApiError of(Outcome<?> outcome) {
    return outcome.isRejected() ? ApiError.fromThrowable(outcome.error()) : ApiError.NONE;
  }
}
