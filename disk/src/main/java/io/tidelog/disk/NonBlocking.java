package io.tidelog.disk;

/**
 * Marks the time in which a thread must not wait for the disk. Code that is about to do so calls
 * {@link #check} first, before it has changed anything.
 */
public final class NonBlocking {
  private static final PerThread<NonBlocking> OF_THREAD = new PerThread<>(NonBlocking::new);

  private boolean isActive;

  private NonBlocking() {}

  /** Makes {@link #check} throw on this thread until {@link #end}. Calls must not be nested. */
  public static NonBlocking begin() {
    NonBlocking scope = OF_THREAD.get();
    scope.isActive = true;
    return scope;
  }

  public void end() {
    isActive = false;
  }

  /**
   * Announces work that may wait for the disk.
   *
   * @throws WouldBlockException between {@link #begin} and {@link #end}
   */
  public static void check() {
    NonBlocking scope = OF_THREAD.getIfPresent();
    if (scope != null && scope.isActive) {
      throw new WouldBlockException();
    }
  }
}
