package io.tidelog.testkit;

/**
 * Runs an action on a {@link SimDisk} repeatedly, starting with no free space and adding a few
 * bytes each time until it succeeds.
 */
public final class RoomSweep {
  private static final long MOST_BYTES = 1 << 20;
  private static final long PLENTY_BYTES = 1L << 40;

  private final CrashSweep.Preparation preparation;
  private final long stepBytes;

  /** An action that runs with little free space, and is then checked with plenty. */
  public interface Attempt {
    /**
     * Runs the action.
     *
     * @param disk has little free space; {@link #plenty} gives it more
     * @return whether it succeeded; if not, nothing may have changed
     */
    boolean succeedsOn(SimDisk disk) throws Exception;
  }

  private RoomSweep(long stepBytes, CrashSweep.Preparation preparation) {
    this.stepBytes = stepBytes;
    this.preparation = preparation;
  }

  /**
   * @param prepared runs before each attempt, with plenty of free space
   */
  public static RoomSweep inStepsOf(long bytes, CrashSweep.Preparation prepared) {
    return new RoomSweep(bytes, prepared);
  }

  /** Gives the disk ample free space. */
  public static void plenty(SimDisk disk) {
    disk.limitSpace(PLENTY_BYTES);
  }

  /**
   * Runs the sweep.
   *
   * @return how many attempts failed before one succeeded
   */
  public int untilItSucceeds(Attempt attempt) throws Exception {
    int failed = 0;
    for (long room = 0; room < MOST_BYTES; room += stepBytes) {
      SimDisk prepared = new SimDisk(room);
      preparation.run(prepared);
      SimDisk disk = prepared.restart(room);
      disk.limitSpace(room);
      try {
        if (attempt.succeedsOn(disk)) {
          return failed;
        }
        disk.close();
      } catch (Exception | AssertionError e) {
        throw new AssertionError("with room for " + room + " bytes", e);
      }
      failed++;
    }
    throw new AssertionError("it does not even succeed with room for " + MOST_BYTES + " bytes");
  }
}
