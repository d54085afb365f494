package io.tidelog.storage.view;

import io.tidelog.storage.ids.TopicPartition;
import java.io.IOException;

/** A log was truncated or lost segments during a rewrite, so the prepared output is invalid. */
public final class LogChangedException extends IOException {
  private static final long serialVersionUID = 1L;

  public LogChangedException(String message) {
    super(message);
  }

  public static LogChangedException byRestore(TopicPartition partition) {
    return new LogChangedException(partition + " changed while a range was restored");
  }
}
