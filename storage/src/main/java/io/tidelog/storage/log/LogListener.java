package io.tidelog.storage.log;

/**
 * Notified after a log's high watermark, last stable offset or start offset has changed, or the log
 * was closed or has failed. Called outside the log's lock, on the thread that made the change (an
 * appender or the group sync). It must be quick and must not throw.
 */
@FunctionalInterface
public interface LogListener {
  void moved(PartitionLog log);
}
