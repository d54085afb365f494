package io.tidelog.security.acl;

import java.util.Optional;

/** Explains the failure of a plugin whose jars are incomplete. */
public final class MissingClass {
  private static final int MAX_CAUSES = 20;

  private MissingClass() {}

  /** The name of the class and what to do, if a missing class has caused the failure. */
  public static Optional<String> in(Throwable failure) {
    Throwable cause = failure;
    for (int depth = 0; cause != null && depth < MAX_CAUSES; depth++) {
      if (cause instanceof ClassNotFoundException) {
        return Optional.of(
            "the class %s is not on the class path. Put its jar into the directory libs of Tidelog's package, or add it to CLASSPATH"
                .formatted(cause.getMessage()));
      }
      cause = cause.getCause();
    }
    return Optional.empty();
  }
}
