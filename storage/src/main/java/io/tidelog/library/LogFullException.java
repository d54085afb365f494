package io.tidelog.library;

import io.tidelog.storage.log.NoRoomException;

/**
 * A log has reached its {@linkplain LogOptions#rejectAbove size cap}, or its disk is full. Nothing
 * was written, and the append succeeds again when records have been deleted.
 */
public final class LogFullException extends NoRoomException {
  private static final long serialVersionUID = 1L;

  LogFullException(String message) {
    super(message);
  }
}
