package io.tidelog.library;

import io.tidelog.disk.Disk;
import io.tidelog.record.Compression;
import io.tidelog.record.Packing;
import io.tidelog.storage.checkpoint.MalformedFileException;
import io.tidelog.storage.checkpoint.StoredOptions;
import io.tidelog.storage.checkpoint.StoredOptions.Option;
import io.tidelog.storage.config.Durability;
import io.tidelog.storage.config.LogSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * A log's options, in the form that the appends need.
 *
 * @param options what the log goes by
 * @param origin where these options come from
 * @param capBytes the size that the segments may have together
 * @param packing the compression of new batches
 * @param settings the same options for the engine
 */
record Policy(
    StoredOptions options, Origin origin, long capBytes, Packing packing, LogSettings settings) {

  /** The state of a log's file of options. */
  sealed interface Origin {}

  /** The log has never had options. */
  record NoFile() implements Origin {}

  /** The file has the options. */
  record Stored() implements Origin {}

  /** The options are unknown, so the log keeps everything and syncs each append. */
  record Corrupt(MalformedFileException damage) implements Origin {}

  /**
   * The library does not know a broker's defaults. So without options it expires no record, and it
   * never expires producer state, which the broker may still need.
   *
   * @param durability applies unless the options have their own
   */
  static Policy of(StoredOptions options, Origin origin, Durability durability) {
    return of(options, origin, durability, Map.of());
  }

  private static Policy of(
      StoredOptions options, Origin origin, Durability durability, Map<String, String> overrides) {
    Map<String, String> values = new HashMap<>(options.topicConfigs());
    values.putAll(overrides);
    String syncs =
        options.values().getOrDefault(Option.FSYNC, "" + (durability == Durability.FSYNC));
    values.put("tidelog.durability", Boolean.parseBoolean(syncs) ? "fsync" : "page-cache");
    values.put("segment.bytes", Long.toString(options.segmentBytes()));
    values.put("max.message.bytes", Integer.toString(Log.MAX_APPEND_BYTES));
    values.put("producer.id.expiration.ms", Integer.toString(Integer.MAX_VALUE));
    values.put("file.delete.delay.ms", "0");
    String codec = options.values().getOrDefault(Option.COMPRESSION, "none");
    Packing packing = Packing.of(Compression.valueOf(codec.toUpperCase(Locale.ROOT)));
    long capBytes = overrides.containsKey("retention.bytes") ? Long.MAX_VALUE : options.capBytes();
    return new Policy(options, origin, capBytes, packing, LogSettings.of(values));
  }

  /** The same options, except where an operator has made the log's topic keep more. */
  Policy with(Map<String, String> overrides) {
    return overrides.isEmpty() ? this : of(options, origin, settings.durability(), overrides);
  }

  /** Empty if the log has no file of options. */
  static Optional<Policy> read(Disk disk, Path partitionDirectory, Durability durability)
      throws IOException {
    try {
      return StoredOptions.read(disk, partitionDirectory)
          .map(options -> of(options, new Stored(), durability));
    } catch (MalformedFileException damage) {
      return Optional.of(of(StoredOptions.NONE, new Corrupt(damage), Durability.FSYNC));
    }
  }

  boolean syncs() {
    return settings.durability() == Durability.FSYNC;
  }
}
