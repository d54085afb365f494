package io.tidelog.storage.append;

import io.tidelog.record.RecordCursor;

/** A rule for each record of one batch, besides those of the topic's settings. */
@FunctionalInterface
public interface RecordRule {
  /**
   * Why the current record is invalid; null if it is valid.
   *
   * @param mayWait if false, a rule that would have to wait throws {@link
   *     io.tidelog.disk.WouldBlockException} instead
   */
  String whyNot(RecordCursor record, boolean mayWait);
}
