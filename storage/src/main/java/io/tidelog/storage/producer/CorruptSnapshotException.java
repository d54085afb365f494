package io.tidelog.storage.producer;

import java.io.IOException;
import java.nio.file.Path;

/** A producer snapshot does not match its format. It can be deleted and rebuilt from the log. */
public final class CorruptSnapshotException extends IOException {
  private static final long serialVersionUID = 1L;
  private static final String ADVICE =
      ". The snapshot can be deleted; startup rebuilds it from the log.";

  CorruptSnapshotException(Path file, int position, String found, String expected) {
    super(
        "%s at byte %d: found %s, expected %s".formatted(file, position, found, expected) + ADVICE);
  }

  /** The message without its advice, for a caller that has already deleted the snapshot. */
  public String problem() {
    return getMessage().substring(0, getMessage().length() - ADVICE.length());
  }
}
