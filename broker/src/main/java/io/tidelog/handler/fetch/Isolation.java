package io.tidelog.handler.fetch;

import io.tidelog.storage.view.ReadUpTo;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.errors.InvalidRequestException;

/** Interprets the isolation level of a request. */
final class Isolation {
  private static final byte READ_COMMITTED = IsolationLevel.READ_COMMITTED.id();

  private Isolation() {}

  /**
   * @throws InvalidRequestException if the level is unknown
   */
  static void check(byte level) {
    if (level < 0 || level > READ_COMMITTED) {
      throw new InvalidRequestException("Unknown isolation level " + level + ".");
    }
  }

  /** The offset that bounds a consumer's reads. */
  static ReadUpTo bound(byte level) {
    return level == READ_COMMITTED ? ReadUpTo.LAST_STABLE_OFFSET : ReadUpTo.HIGH_WATERMARK;
  }
}
