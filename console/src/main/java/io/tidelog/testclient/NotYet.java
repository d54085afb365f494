package io.tidelog.testclient;

import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Ends one attempt of a {@link Wait}. Only the last attempt pays for writing its reason. */
@NullMarked
final class NotYet extends Exception {
  private final transient Supplier<String> reason;

  /**
   * @param reason whole sentences
   */
  NotYet(Supplier<String> reason) {
    super(null, null, false, false);
    this.reason = reason;
  }

  NotYet(String reason) {
    this(() -> reason);
  }

  String reason() {
    return reason.get();
  }
}
