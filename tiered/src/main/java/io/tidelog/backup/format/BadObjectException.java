package io.tidelog.backup.format;

import java.io.IOException;

/** The store works, but an object of the backup is missing or corrupt. */
public final class BadObjectException extends IOException {
  private static final long serialVersionUID = 1L;

  BadObjectException(String object, String problem) {
    super("The object " + object + " " + problem);
  }
}
