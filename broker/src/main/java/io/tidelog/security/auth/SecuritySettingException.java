package io.tidelog.security.auth;

import io.tidelog.protocol.OneLine;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;

/**
 * A listener cannot be secured as its settings ask. The message names the setting and the cause. It
 * holds no secret, so it has no cause attached.
 */
public final class SecuritySettingException extends IOException {
  private static final long serialVersionUID = 1L;

  SecuritySettingException(String listener, String problem) {
    super("Listener " + listener + ": " + problem);
  }

  /** The innermost message, which is the specific one in Kafka's and the JDK's exceptions. */
  static String describe(Throwable thrown) {
    String message = thrown.toString();
    for (Throwable cause = thrown; cause != null; cause = cause.getCause()) {
      if (cause instanceof NoSuchFileException file) {
        return file.getFile() + " does not exist";
      } else if (cause instanceof AccessDeniedException file) {
        return "this user may not read " + file.getFile();
      } else if (cause instanceof ClassNotFoundException) {
        return "class " + cause.getMessage() + " is not on the class path";
      } else if (cause.getMessage() != null) {
        message = cause.getMessage();
      }
    }
    return OneLine.of(message.strip());
  }
}
