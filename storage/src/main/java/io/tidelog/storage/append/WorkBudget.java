package io.tidelog.storage.append;

import io.tidelog.record.Compression;
import io.tidelog.record.RecordBatch;

/**
 * The processor time that some offers may take together, about a millisecond. An offer that does
 * not fit is deferred. The budget counts bytes and records, not time, so that it decides the same
 * way on every run. For one thread at a time.
 */
public final class WorkBudget {
  /** A unit is the time to check and write one uncompressed byte. */
  private static final long UNITS = 2 << 20;

  private static final int UNITS_PER_BATCH = 4096;
  private static final int UNITS_PER_RECORD = 16;
  private static final int UNITS_PER_GZIP_BYTE = 5;

  /** Decompression that is given up is repeated, so one batch may not use the whole budget. */
  private static final int MAX_DECOMPRESSED_BYTES = 512 << 10;

  /** A larger batch will probably decompress to more than that. */
  private static final int MAX_COMPRESSED_BYTES = 128 << 10;

  private long unitsLeft = UNITS;

  /** A budget that no batch fits in. */
  public static WorkBudget spent() {
    WorkBudget budget = new WorkBudget();
    budget.unitsLeft = 0;
    return budget;
  }

  /**
   * Pays for a batch, except for its decompression.
   *
   * @param header not validated yet
   * @return false if the batch does not fit
   */
  boolean takeBatch(RecordBatch header, int sizeBytes) {
    boolean isCompressed = header.compressionCode() != Compression.NONE.code();
    long units =
        UNITS_PER_BATCH + sizeBytes + (long) UNITS_PER_RECORD * Math.max(0, header.recordCount());
    if (units > unitsLeft || (isCompressed && sizeBytes > MAX_COMPRESSED_BYTES)) {
      return false;
    }
    unitsLeft -= units;
    return true;
  }

  /**
   * Pays for bytes that were just decompressed.
   *
   * @param batchBytes all decompressed bytes of the batch so far
   * @return false if decompression must stop
   */
  boolean takeDecompressed(Compression codec, int bytes, long batchBytes) {
    unitsLeft -= (long) bytes * (codec == Compression.GZIP ? UNITS_PER_GZIP_BYTE : 1);
    return unitsLeft >= 0 && batchBytes <= MAX_DECOMPRESSED_BYTES;
  }
}
