package io.tidelog.library;

import io.tidelog.storage.checkpoint.StoredOptions;
import io.tidelog.storage.checkpoint.StoredOptions.Option;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * What a log keeps, and how it writes. Each option that deletes does so regardless of the others.
 * Each method returns a new object, and throws {@link IllegalArgumentException} for an invalid
 * value or one that conflicts with another option.
 *
 * <pre>{@code
 * directory.log("outbox", LogOptions.defaults().deleteWhenRead().rejectAbove(512L << 20));
 * }</pre>
 */
public final class LogOptions {
  private static final LogOptions DEFAULTS = new LogOptions(StoredOptions.NONE);

  private final StoredOptions stored;

  LogOptions(StoredOptions stored) {
    this.stored = stored;
  }

  /** Keeps every record, without compression, and as durably as the directory was opened. */
  public static LogOptions defaults() {
    return DEFAULTS;
  }

  /**
   * Deletes a segment when all its timestamps are older than this, whether its records were read or
   * not. A segment spans a quarter of this time at most.
   */
  public LogOptions keepFor(Duration age) {
    return with(Option.KEEP_MS, TimeUnit.MILLISECONDS.convert(age));
  }

  /**
   * Deletes the oldest records, read or not, so that the segments stay within this size. The log
   * keeps this size less two segments, which by default is three quarters of it.
   *
   * @param bytes 64 KiB or more
   */
  public LogOptions dropAbove(long bytes) {
    return with(Option.DROP_ABOVE_BYTES, bytes);
  }

  /**
   * Throws {@link LogFullException} for an append that would take the segments beyond this size.
   *
   * @param bytes 64 KiB or more
   */
  public LogOptions rejectAbove(long bytes) {
    return with(Option.REJECT_ABOVE_BYTES, bytes);
  }

  /**
   * Deletes a segment when every {@link Cursor} has committed its records. A log without a cursor
   * deletes nothing.
   */
  public LogOptions deleteWhenRead() {
    return with(Option.DELETE_WHEN_READ, true);
  }

  /**
   * Deletes a record when a later one has the same key. Every record needs a key. A null value
   * deletes its key, and stays readable for a day after it has been compacted.
   */
  public LogOptions compacted() {
    return with(Option.COMPACTED, true);
  }

  /** Compresses the records of each append together, so it pays for large appends. */
  public LogOptions compression(Codec codec) {
    return with(Option.COMPRESSION, codec.name().toLowerCase(Locale.ROOT));
  }

  /**
   * Sets the size of the files, which is also the unit in which space is freed. The default is 1
   * GiB, or 8 MiB with {@link #deleteWhenRead} or {@link #compacted}, and an eighth of a size cap
   * at most.
   *
   * @param bytes from 4 KiB to 1 GiB, and a quarter of a size cap at most
   */
  public LogOptions segmentBytes(long bytes) {
    return with(Option.SEGMENT_BYTES, bytes);
  }

  /**
   * Chooses whether an append waits until it is on disk. Otherwise a power cut can lose the records
   * since the last {@link Log#flush}.
   */
  public LogOptions fsync(boolean eachAppend) {
    return with(Option.FSYNC, eachAppend);
  }

  /** The age of {@link #keepFor}, if it is set. */
  public Optional<Duration> keptFor() {
    return value(Option.KEEP_MS).map(ms -> Duration.ofMillis(Long.parseLong(ms)));
  }

  /** The size of {@link #dropAbove}, if it is set. */
  public OptionalLong dropAboveBytes() {
    return number(Option.DROP_ABOVE_BYTES);
  }

  /** The size of {@link #rejectAbove}, if it is set. */
  public OptionalLong rejectAboveBytes() {
    return number(Option.REJECT_ABOVE_BYTES);
  }

  /** Whether {@link #deleteWhenRead} is set. */
  public boolean deletesWhenRead() {
    return stored.has(Option.DELETE_WHEN_READ);
  }

  /** Whether {@link #compacted} is set. */
  public boolean isCompacted() {
    return stored.has(Option.COMPACTED);
  }

  /** The codec of {@link #compression}, if it is set. */
  public Optional<Codec> codec() {
    return value(Option.COMPRESSION).map(name -> Codec.valueOf(name.toUpperCase(Locale.ROOT)));
  }

  /** The size of {@link #segmentBytes}, or its default with these options. */
  public long maxSegmentBytes() {
    return stored.segmentBytes();
  }

  /** The choice of {@link #fsync}; empty if the directory's durability applies. */
  public Optional<Boolean> syncsEachAppend() {
    return value(Option.FSYNC).map(Boolean::valueOf);
  }

  private Optional<String> value(Option option) {
    return Optional.ofNullable(stored.values().get(option));
  }

  private OptionalLong number(Option option) {
    return value(option).stream().mapToLong(Long::parseLong).findAny();
  }

  private LogOptions with(Option option, Object value) {
    return new LogOptions(stored.with(option, value));
  }

  StoredOptions stored() {
    return stored;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof LogOptions that && stored.equals(that.stored);
  }

  @Override
  public int hashCode() {
    return stored.hashCode();
  }

  /** The options that are set, for people to read. */
  @Override
  public String toString() {
    return stored.values().entrySet().stream()
        .map(option -> option.getKey().key() + "=" + option.getValue())
        .collect(Collectors.joining(", ", "{", "}"));
  }
}
