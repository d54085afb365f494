package io.tidelog.record;

import java.util.Optional;

/**
 * A topic's validation rules for appended batches.
 *
 * @param timestamps the timestamp type and the allowed timestamps
 * @param sizes the size limits
 * @param packing the stored compression; empty keeps the producer's
 * @param keys whether a record needs a key
 * @param depth how much of a batch is validated
 */
public record BatchRules(
    TimestampRule timestamps,
    SizeRule sizes,
    Optional<Packing> packing,
    KeyRule keys,
    Depth depth) {
  /** The rules of a topic with default configs. */
  public static final BatchRules DEFAULT =
      new BatchRules(TimestampRule.DEFAULT, SizeRule.DEFAULT, Optional.empty(), KeyRule.OPTIONAL);

  /** Creates rules that validate every record. */
  public BatchRules(
      TimestampRule timestamps, SizeRule sizes, Optional<Packing> packing, KeyRule keys) {
    this(timestamps, sizes, packing, keys, Depth.FULL);
  }

  /** Whether a record needs a key. */
  public enum KeyRule {
    OPTIONAL,
    /** Compacted topics require keys. */
    REQUIRED
  }

  /** How much of a batch is read before it is appended. */
  public enum Depth {
    /** Every record. */
    FULL,
    /** Only the header and the CRC, unless another rule needs the records. */
    HEADER
  }

  /** Whether the header is enough to check these rules, if the batch is not recompressed. */
  boolean areMetByHeader() {
    return depth == Depth.HEADER && keys == KeyRule.OPTIONAL && !timestamps.boundsEarliest();
  }

  /**
   * The size limits of a batch.
   *
   * @param batchBytes the limit on both the received and the stored size
   * @param unpacked the limits on the decompressed size
   */
  public record SizeRule(int batchBytes, UnpackLimits unpacked) {
    /** 1 MiB and 12 bytes. */
    public static final SizeRule DEFAULT = new SizeRule((1 << 20) + 12, UnpackLimits.DEFAULT);
  }

  /**
   * The timestamp type, and how far a producer's timestamps may be from the broker's clock.
   *
   * @param beforeMaxMs how far in the past
   * @param afterMaxMs how far in the future
   */
  public record TimestampRule(TimestampType type, long beforeMaxMs, long afterMaxMs) {
    /** Create time, with no limit in the past and one hour in the future. */
    public static final TimestampRule DEFAULT =
        new TimestampRule(TimestampType.CREATE_TIME, Long.MAX_VALUE, 3_600_000);

    /** Whether old timestamps are limited, which the batch's largest timestamp cannot check. */
    boolean boundsEarliest() {
      return type == TimestampType.CREATE_TIME && beforeMaxMs != Long.MAX_VALUE;
    }

    /** Whether a record may have this timestamp. A timestamp whose age overflows is rejected. */
    boolean allows(long timestampMs, long nowMs) {
      if (type == TimestampType.LOG_APPEND_TIME || timestampMs == RecordBatch.NO_TIMESTAMP) {
        return true;
      }
      long ageMs = nowMs - timestampMs;
      return ageMs <= beforeMaxMs && -ageMs <= afterMaxMs;
    }
  }
}
