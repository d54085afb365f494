package io.tidelog.controller;

import java.util.function.Supplier;
import org.apache.kafka.common.errors.ApiException;

/**
 * The result of one item of a request: a value or an error.
 *
 * @param value null if the item failed or has no result
 * @param error null if the item succeeded
 */
public record Outcome<T>(T value, ApiException error) {

  public static <T> Outcome<T> of(T value) {
    return new Outcome<>(value, null);
  }

  public static <T> Outcome<T> rejected(ApiException error) {
    return new Outcome<>(null, error);
  }

  /** Runs the action and returns its result or the API exception that it throws. */
  static <T> Outcome<T> from(Supplier<T> action) {
    try {
      return of(action.get());
    } catch (ApiException e) {
      return rejected(e);
    }
  }

  public boolean isRejected() {
    return error != null;
  }
}
