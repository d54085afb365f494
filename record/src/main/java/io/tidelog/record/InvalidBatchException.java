package io.tidelog.record;

import java.util.List;

/**
 * Thrown when a batch breaks a rule of the format or of its topic. The message says what was found
 * and what was expected. Callers choose an error code from {@link #reason}.
 */
public final class InvalidBatchException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** The kinds of failure, at the granularity of the error codes that clients receive. */
  public enum Reason {
    /** The bytes were altered or truncated after the producer sent them. A retry may help. */
    CORRUPT,
    /** The bytes arrived as sent but break a rule. A retry cannot help. */
    INVALID_RECORD,
    /** The format version is not 2. */
    UNSUPPORTED_MAGIC,
    /** An unknown compression code, or one that may not be used here. */
    UNSUPPORTED_COMPRESSION,
    /** A record's timestamp is outside of what the topic allows. */
    INVALID_TIMESTAMP,
    /** The batch exceeds its compressed or decompressed size limit. */
    TOO_LARGE
  }

  private final Reason reason;
  private final transient List<RecordError> recordErrors;

  public InvalidBatchException(Reason reason, String message) {
    this(reason, message, List.of());
  }

  /** Creates an exception that names the invalid records. */
  public InvalidBatchException(Reason reason, String message, List<RecordError> recordErrors) {
    super(message);
    this.reason = reason;
    this.recordErrors = List.copyOf(recordErrors);
  }

  public Reason reason() {
    return reason;
  }

  /** The known invalid records, in order; empty if the error concerns the whole batch. */
  public List<RecordError> recordErrors() {
    return recordErrors == null ? List.of() : recordErrors;
  }
}
