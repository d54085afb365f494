package io.tidelog.storage.log;

import java.io.IOException;

/**
 * An fsync of a log failed, so the state on disk is unknown. The kernel may have dropped the
 * unwritten pages, and a later fsync may still succeed.
 */
final class SyncFailedException extends IOException {
  private static final long serialVersionUID = 1L;

  SyncFailedException(IOException cause) {
    super("fsync failed: " + cause.getMessage(), cause);
  }
}
