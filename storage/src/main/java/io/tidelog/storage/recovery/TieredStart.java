package io.tidelog.storage.recovery;

/** The log start offset of a tiered log, which may be below its first segment. */
public final class TieredStart {
  private TieredStart() {}

  /**
   * The lower of the checkpoint and the leader epochs, because remote segments below the result are
   * deleted. Either may be corrupt, and the epochs may have been rebuilt from the local batches.
   * Too low an offset hides nothing, and the remote log's metadata corrects it.
   */
  public static long of(HeardStart heard) {
    if (heard.start() > heard.firstLog()) {
      return heard.start();
    }
    boolean hasRemoteEpochs = heard.epochs() >= 0 && heard.epochs() < heard.firstLog();
    if (heard.saved() < 0) {
      return hasRemoteEpochs ? heard.epochs() : 0;
    }
    return Math.min(heard.saved(), hasRemoteEpochs ? heard.epochs() : heard.start());
  }
}
