package io.tidelog.record.compress;

import io.tidelog.record.InvalidBatchException;
import io.tidelog.record.InvalidBatchException.Reason;

/** Creates the exception for data that cannot be decompressed. */
final class Damage {

  private Damage() {}

  static InvalidBatchException of(String codec, String message) {
    return new InvalidBatchException(Reason.INVALID_RECORD, codec + " data: " + message);
  }
}
