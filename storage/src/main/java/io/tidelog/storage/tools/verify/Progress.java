package io.tidelog.storage.tools.verify;

/** Sums the bytes that the threads have checked, and reports the total to the listener. */
final class Progress {
  private final long totalBytes;
  private final VerifyListener listener;
  private long doneBytes;

  Progress(long totalBytes, VerifyListener listener) {
    this.totalBytes = totalBytes;
    this.listener = listener;
  }

  /** Adds checked bytes. */
  synchronized void add(long bytes) {
    doneBytes += bytes;
    listener.progress(doneBytes, totalBytes);
  }
}
