package io.tidelog.console.records;

/**
 * The work that one request may do, counted in bytes read and decompressed. Fixed costs count as
 * bytes too, so that tiny records and empty reads cannot make a request long.
 */
final class Budget {
  private static final long MAX_BYTES = 64 << 20;
  private static final int READ_COST = 8192;
  private static final int RECORD_COST = 64;

  private long spent;
  private long batchBytes;

  void chargeRead(long bytes) {
    spent += READ_COST + bytes;
  }

  void chargeBatch(int sizeBytes) {
    batchBytes += sizeBytes;
    chargeRecord(sizeBytes);
  }

  /** The stored size of the batches that were scanned. */
  long batchBytes() {
    return batchBytes;
  }

  void chargeRecord(int sizeBytes) {
    spent += RECORD_COST + (long) sizeBytes;
  }

  void chargeDecoding(long work) {
    spent += work;
  }

  boolean isSpent() {
    return spent >= MAX_BYTES;
  }
}
