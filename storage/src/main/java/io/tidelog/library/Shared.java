package io.tidelog.library;

import io.tidelog.disk.Disk;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.StoreEvents;
import java.util.concurrent.Executor;

/**
 * What the logs of a directory share.
 *
 * @param store the engine
 * @param encoders build the batches
 * @param completions runs the user's code that waits for an append; it may block
 * @param freeSpace makes every log delete what it may
 * @param gate holds the appends while a snapshot chooses its moment
 */
record Shared(
    LogStore store, Encoders encoders, Executor completions, Runnable freeSpace, AppendGate gate) {
  Disk disk() {
    return store.surroundings().disk();
  }

  long nowMs() {
    return store.surroundings().clock().millis();
  }

  void inBackground(Runnable work) {
    store.surroundings().scheduler().execute(work);
  }

  void warn(String message) {
    store.surroundings().events().happened(StoreEvents.Kind.FAILED, message);
  }
}
