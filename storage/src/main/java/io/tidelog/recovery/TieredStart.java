package io.tidelog.recovery;

import io.tidelog.disk.Internal;

/** The log start offset of a tiered log, which may be below its first segment. */
@Internal
public final class TieredStart {
  private TieredStart() {}

  /**
   * The checkpoint is preferred to the leader epochs, which may have been rebuilt from the local
   * batches. Too low an offset hides nothing, and the remote log's metadata corrects it.
   */
  public static long of(HeardStart heard) {
    if (heard.start() > heard.firstLog()) {
      return heard.start();
    }
    long saved = heard.saved() >= 0 ? heard.saved() : heard.epochs();
    return saved < 0 || (heard.saved() < 0 && saved >= heard.firstLog())
        ? 0
        : Math.min(saved, heard.start());
  }
}
