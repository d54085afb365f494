package io.tidelog.storage.log;

import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.nio.file.Path;

/**
 * The small files that a log writes at a clean shutdown: indexes, producer snapshot and leader
 * epochs. {@link PartitionLog#close} must follow. It does whatever is left, and always syncs the
 * records through their own descriptor.
 */
public final class FinalFlush implements StagedWrite {
  /** The fsyncs that {@link PartitionLog#close} saves after all steps. */
  public static final int SAVED_SYNCS = 8;

  private final PartitionLog log;
  private boolean isNeeded;

  /** Runs under the log's flush lock. */
  @FunctionalInterface
  interface Step {
    void run(Flusher flusher, LogView view) throws IOException;
  }

  /** Closes the log to its users. */
  public FinalFlush(PartitionLog log) throws IOException {
    this.log = log;
    log.state().beforeFinalFlush((flusher, view) -> isNeeded = flusher.hasChanged(view));
  }

  /** False if the log has failed or appears unchanged, and after the last step. */
  public boolean isNeeded() {
    return isNeeded;
  }

  @Override
  public Path directory() {
    return log.directory();
  }

  @Override
  public void write() throws IOException {
    log.state().beforeFinalFlush(Flusher::writeAhead);
  }

  /** The sync after {@link #write}, for a caller that cannot sync the file system. */
  public void syncFiles() throws IOException {
    log.state().beforeFinalFlush(Flusher::syncFilesAhead);
  }

  @Override
  public void rename() throws IOException {
    log.state().beforeFinalFlush((flusher, view) -> flusher.renameAhead());
  }

  @Override
  public void synced() throws IOException {
    log.state().beforeFinalFlush(Flusher::syncedAhead);
    isNeeded = false;
  }

  /** The sync after {@link #rename}, in the place of {@link #synced}. */
  public void syncDirectory() throws IOException {
    log.state().beforeFinalFlush(Flusher::syncDirectoryAhead);
    isNeeded = false;
  }
}
