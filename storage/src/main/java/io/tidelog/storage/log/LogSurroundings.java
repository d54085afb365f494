package io.tidelog.storage.log;

import io.tidelog.disk.Disk;
import io.tidelog.storage.append.Validations;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.filecache.FileCache;
import io.tidelog.storage.segment.Segment;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/**
 * A log's injected dependencies.
 *
 * @param disk all file access
 * @param clock the wall clock
 * @param random for segment.jitter.ms
 * @param validations the pool of validators that logs share
 * @param host the store that owns the log
 */
public record LogSurroundings(
    Disk disk, InstantSource clock, RandomGenerator random, Validations validations, LogHost host) {

  /** The settings and dependencies of a segment in this directory. */
  public Segment.Setting segmentSetting(Path directory, LogSettings settings) {
    return segmentSetting(directory, settings, host::repaired);
  }

  /** The same, with another receiver of the segment's reports. */
  public Segment.Setting segmentSetting(
      Path directory, LogSettings settings, Consumer<String> repairs) {
    return new Segment.Setting(
        disk,
        directory,
        settings.indexIntervalBytes(),
        clock.millis(),
        repairs,
        host.fileCache().orElseGet(FileCache::forTool));
  }

  long elapsedMs() {
    return host.elapsedMs(clock);
  }
}
