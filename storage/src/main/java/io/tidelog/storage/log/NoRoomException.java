package io.tidelog.storage.log;

import java.io.IOException;
import java.nio.file.Path;

/**
 * A client's append was rejected because the remaining disk space is reserved for work that frees
 * space. Nothing was written, and the append may be retried.
 */
public class NoRoomException extends IOException {
  private static final long serialVersionUID = 1L;

  public NoRoomException(Path directory, String reason) {
    super("Not enough free disk space in " + directory + ": " + reason);
  }

  /** For a subclass that words its own message. */
  protected NoRoomException(String message) {
    super(message);
  }

  /** Omits the stack trace, which is the same for every request while the disk is full. */
  @Override
  public Throwable fillInStackTrace() {
    return this;
  }
}
