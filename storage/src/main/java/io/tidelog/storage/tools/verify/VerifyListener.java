package io.tidelog.storage.tools.verify;

/** Receives a verification's progress. Calls come from its threads, one at a time. */
@FunctionalInterface
public interface VerifyListener {

  /** Reports how many of the log bytes have been checked. */
  void progress(long doneBytes, long totalBytes);
}
