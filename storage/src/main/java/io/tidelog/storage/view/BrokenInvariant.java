package io.tidelog.storage.view;

/** A bug in Tidelog: a change would violate an invariant of the log, and is not published. */
public final class BrokenInvariant extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  private BrokenInvariant(String message) {
    super(message);
  }

  public static void check(boolean holds, String invariant, long found, long bound) {
    if (!holds) {
      throw new BrokenInvariant(
          "Invariant violated: " + invariant + ": " + found + " and " + bound);
    }
  }

  public static void check(boolean holds, String invariant) {
    if (!holds) {
      throw new BrokenInvariant("Invariant violated: " + invariant);
    }
  }
}
