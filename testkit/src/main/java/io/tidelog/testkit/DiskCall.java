package io.tidelog.testkit;

import java.nio.file.Path;

/**
 * One call to a {@link SimDisk} or to a file on it. {@code exists} and {@code isDirectory} do not
 * count, because they cannot fail.
 *
 * @param kind the operation
 * @param path the file or directory, by the name under which it was opened
 */
public record DiskCall(Kind kind, Path path) {

  /** The disk operations. */
  public enum Kind {
    LIST(Effect.NONE),
    SIZE(Effect.NONE),
    MODIFIED(Effect.NONE),
    SET_MODIFIED(Effect.NONE),
    USABLE(Effect.NONE),
    TOTAL(Effect.NONE),
    OPEN(Effect.NONE),
    READ(Effect.NONE),
    TRANSFER(Effect.NONE),
    MAP(Effect.NONE),
    CREATE_DIRECTORIES(Effect.CHANGE),
    CREATE(Effect.CHANGE),
    RENAME(Effect.CHANGE),
    DELETE(Effect.CHANGE),
    LOCK(Effect.CHANGE),
    WRITE(Effect.CHANGE),
    TRUNCATE(Effect.CHANGE),
    SYNC(Effect.SYNC),
    SYNC_DIRECTORY(Effect.SYNC),
    SYNC_FILE_SYSTEM(Effect.SYNC);

    private final Effect effect;

    Kind(Effect effect) {
      this.effect = effect;
    }
  }

  private enum Effect {
    NONE,
    CHANGE,
    SYNC
  }

  /**
   * Whether a power cut at this call may leave a different state than a cut at the previous one.
   */
  boolean isChange() {
    return kind.effect != Effect.NONE;
  }

  /** Whether this call may take effect even if the power is cut during it. */
  boolean isDoneWhenCut() {
    return kind.effect == Effect.CHANGE;
  }

  @Override
  public String toString() {
    return kind + " " + path;
  }
}
