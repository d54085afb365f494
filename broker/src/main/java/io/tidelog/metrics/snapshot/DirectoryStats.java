package io.tidelog.metrics.snapshot;

import java.nio.file.Path;

/**
 * The state of a data directory.
 *
 * @param totalBytes of its file system; 0 if the directory cannot be read
 * @param isFull whether produce is rejected for lack of space
 * @param offlinePartitions logs that a disk failure has closed
 * @param failure why it is offline; null if it is online
 */
public record DirectoryStats(
    Path path,
    long totalBytes,
    long freeBytes,
    boolean isFull,
    int offlinePartitions,
    String failure) {

  public boolean isOffline() {
    return failure != null;
  }
}
