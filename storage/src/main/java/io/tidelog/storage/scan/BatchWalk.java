package io.tidelog.storage.scan;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import java.io.IOException;
import java.util.zip.CRC32C;

/**
 * Walks the batches of a {@code .log} file between two positions. It defines what a valid batch in
 * a local file is: reads, recovery, index rebuilds and the tools all use it. It holds one window in
 * memory, which grows only for a batch that the file really contains.
 *
 * <p>For one thread.
 */
public final class BatchWalk {
  /** A batch header plus, in an uncompressed batch, the first record's fields before its key. */
  public static final int HEAD_BYTES = RecordBatch.HEADER_BYTES + 24;

  public static final int HEADER_WINDOW_BYTES = 4096;
  private static final int SCAN_WINDOW_BYTES = 256 * 1024;

  /** A batch this small is read at once, whatever its contents. */
  private static final int SMALL_BYTES = 64 * 1024;

  private static final int SMALLEST_LENGTH =
      RecordBatch.HEADER_BYTES - RecordBatch.LOG_OVERHEAD_BYTES;

  private final DiskFile file;
  private final int to;
  private final WalkWindow window;
  private int pieceBytes;
  private int mostPieceBytes;
  private int wholeFrom;
  private int wholeTo = Integer.MAX_VALUE;
  private int position;
  private int next;
  private int lastSizeBytes;
  private RecordBatch batch;
  private Defect defect;
  private CRC32C crc;

  /**
   * Why the bytes at a position are not a valid batch.
   *
   * @param subject the field that is wrong
   * @param value what the file has
   * @param expected what a valid batch would have
   */
  public record Defect(String subject, String value, String expected) {
    /** The subject and its value. */
    public String found() {
      return subject + " " + value;
    }

    @Override
    public String toString() {
      return subject + " is " + value + ", expected " + expected;
    }
  }

  private BatchWalk(DiskFile file, int from, int to, WalkWindow window) {
    this.file = file;
    this.to = to;
    this.window = window;
    this.pieceBytes = window.capacity();
    this.mostPieceBytes = pieceBytes;
    this.position = from;
    this.next = from;
  }

  /** Creates a walk that reads headers, for short ranges. */
  public static BatchWalk headers(DiskFile file, int from, int to) {
    return new BatchWalk(file, from, to, WalkWindow.heap(HEADER_WINDOW_BYTES));
  }

  /** Creates a walk that reads only the first batch's header. */
  public static BatchWalk oneHeader(DiskFile file, int from, int to) {
    return new BatchWalk(file, from, to, WalkWindow.heap(RecordBatch.HEADER_BYTES));
  }

  /** Creates a walk in a borrowed window. Its reads start small and grow as it advances. */
  public static BatchWalk in(WalkWindow window, DiskFile file, int from, int to) {
    BatchWalk walk = new BatchWalk(file, from, to, window);
    walk.pieceBytes = HEADER_WINDOW_BYTES;
    walk.mostPieceBytes = SCAN_WINDOW_BYTES;
    return walk;
  }

  /**
   * Prepares the walk to check the batches that begin in a range. It reads only headers before the
   * range, and nothing ahead beyond it, so that the checks of adjacent ranges read no byte twice.
   */
  BatchWalk checking(int from, int upTo) {
    wholeFrom = from;
    wholeTo = upTo;
    pieceBytes += Math.min(Math.max(0, upTo - from), SCAN_WINDOW_BYTES - HEADER_WINDOW_BYTES);
    return this;
  }

  /** Creates a walk in a borrowed window, for batches that are probably large. */
  public static BatchWalk atOne(WalkWindow window, DiskFile file, int from, int to) {
    BatchWalk walk = new BatchWalk(file, from, to, window);
    walk.pieceBytes = HEAD_BYTES;
    return walk;
  }

  /** Creates a walk that reads whole batches, or a long range of headers. */
  public static BatchWalk scan(DiskFile file, int from, int to) {
    int windowBytes = Math.max(RecordBatch.HEADER_BYTES, Math.min(SCAN_WINDOW_BYTES, to - from));
    return new BatchWalk(file, from, to, WalkWindow.direct(windowBytes));
  }

  /**
   * Moves to the next batch.
   *
   * @return false at the end of the range
   * @throws CorruptLogException if the bytes there are not the header of a batch that fits in the
   *     range; {@link #end} is then the end of the valid part
   */
  public boolean next() throws IOException {
    position = next;
    if (position == to) {
      return false;
    }
    if (!readHeader()) {
      throw corrupt();
    }
    return true;
  }

  /**
   * Moves to the next batch if it is valid, which includes its CRC. Otherwise the walk stays there
   * and {@link #defect} says why.
   */
  public boolean nextValid() throws IOException {
    position = next;
    if (!readHeader() || !matchesCrc()) {
      return false;
    }
    return batch.lastOffsetDelta() >= 0
        || reject("last offset delta", String.valueOf(batch.lastOffsetDelta()), "0 or more");
  }

  /** Why {@link #nextValid} returned false. */
  public Defect defect() {
    return defect;
  }

  /** Whether a walk accepts this header with so many bytes left in its range. */
  public static boolean isPlausible(RecordBatch header, int available) {
    int length = header.batchLength();
    return header.magic() == RecordBatch.MAGIC
        && length >= SMALLEST_LENGTH
        && length <= available - RecordBatch.LOG_OVERHEAD_BYTES;
  }

  private boolean readHeader() throws IOException {
    int available = to - position;
    if (available < RecordBatch.HEADER_BYTES) {
      return reject(
          "batch header",
          "truncated after " + available + " bytes",
          RecordBatch.HEADER_BYTES + " bytes");
    }
    holdHeader();
    if (batch.magic() != RecordBatch.MAGIC) {
      return reject(
          "format version (magic)",
          String.valueOf(batch.magic()),
          String.valueOf(RecordBatch.MAGIC));
    }
    int length = batch.batchLength();
    int most = available - RecordBatch.LOG_OVERHEAD_BYTES;
    if (length < SMALLEST_LENGTH) {
      return reject("batch length", String.valueOf(length), "at least " + SMALLEST_LENGTH);
    }
    if (length > most) {
      return reject(
          "batch length",
          String.valueOf(length),
          "at most %d: the segment ends %d bytes into this batch".formatted(most, available));
    }
    lastSizeBytes = batch.sizeBytes();
    next = position + lastSizeBytes;
    return true;
  }

  /** The header of the current batch, as a view that is valid until the walk advances. */
  public RecordBatch batch() {
    return batch;
  }

  /**
   * Returns the whole current batch after checking its CRC. The view is valid until the walk
   * advances.
   *
   * @throws CorruptLogException if the CRC does not match
   */
  public RecordBatch soundBatch() throws IOException {
    if (lastSizeBytes <= SMALL_BYTES) {
      hold(lastSizeBytes);
    }
    checkCrc();
    hold(lastSizeBytes);
    return batch;
  }

  /**
   * Checks the CRC of the current batch one window at a time, so a wrong length costs no memory.
   *
   * @throws CorruptLogException if the CRC does not match
   */
  public void checkCrc() throws IOException {
    if (!matchesCrc()) {
      throw corrupt();
    }
  }

  /** The current batch with all its bytes, without a CRC check. */
  public RecordBatch wholeBatch() throws IOException {
    hold(lastSizeBytes);
    return batch;
  }

  /** Keeps a look at the next header from evicting the current batch, unless that is huge. */
  void holdWithNextHeader() throws IOException {
    if (lastSizeBytes <= 8 * SCAN_WINDOW_BYTES) {
      hold(Math.min(lastSizeBytes + RecordBatch.HEADER_BYTES, to - position));
    }
  }

  private boolean matchesCrc() throws IOException {
    long stored = batch.crc();
    crc = crc == null ? new CRC32C() : crc;
    crc.reset();
    if (isHeld(position, lastSizeBytes)) {
      window.update(
          crc, position + RecordBatch.ATTRIBUTES_AT, lastSizeBytes - RecordBatch.ATTRIBUTES_AT);
    } else {
      readIntoCrc();
    }
    return stored == crc.getValue() || rejectCrc(stored);
  }

  private void readIntoCrc() throws IOException {
    if (lastSizeBytes <= pieceBytes) {
      hold(lastSizeBytes); // one read, instead of one for the rest and another for the header
    }
    for (int at = position + RecordBatch.ATTRIBUTES_AT; at < next; ) {
      int bytes = holdSome(at, next);
      window.update(crc, at, bytes);
      at += bytes;
    }
    holdHeader();
  }

  private boolean rejectCrc(long stored) {
    return reject(
        "batch CRC",
        "0x%08x".formatted(stored),
        "0x%08x, the CRC of its contents".formatted(crc.getValue()));
  }

  /** Makes the walk continue at a position. */
  public void seek(int at) {
    position = at;
    next = at;
  }

  /** Where the current batch starts in the file. */
  public int position() {
    return position;
  }

  /** Where the current batch ends in the file. */
  public int end() {
    return next;
  }

  /** The base offset of the following batch; {@link LogPart#OPEN} if it is not in the window. */
  long followingOffset() {
    return isHeld(next, Long.BYTES) ? window.bytes().getLong(window.indexOf(next)) : LogPart.OPEN;
  }

  private boolean reject(String subject, String value, String expected) {
    next = position;
    defect = new Defect(subject, value, expected);
    return false;
  }

  private CorruptLogException corrupt() {
    return new CorruptLogException(file.path(), position, defect.toString());
  }

  /**
   * Loads the current batch's header into the window. After a batch larger than the window, the
   * next one is probably as large, so only its header is read.
   */
  private void holdHeader() throws IOException {
    if (!isHeld(position, RecordBatch.HEADER_BYTES)) {
      if (lastSizeBytes > pieceBytes) {
        fill(position, RecordBatch.HEADER_BYTES, Math.min(HEAD_BYTES, pieceBytes));
      } else if (position < wholeFrom) {
        fill(position, RecordBatch.HEADER_BYTES, HEADER_WINDOW_BYTES);
      } else {
        fill(position, RecordBatch.HEADER_BYTES, pieceBytes);
        pieceBytes = Math.max(pieceBytes, Math.min(2 * pieceBytes, mostPieceBytes));
      }
    }
    batch = window.batchAt(position);
  }

  /** Loads this many bytes of the current batch into the window, and points the view at them. */
  private void hold(int bytes) throws IOException {
    if (!isHeld(position, bytes)) {
      pieceBytes = Math.max(pieceBytes, bytes);
      fill(position, bytes, pieceBytes);
    }
    batch = window.batchAt(position);
  }

  /** Loads bytes from a position on, and returns how many are available before {@code end}. */
  private int holdSome(int at, int end) throws IOException {
    if (!isHeld(at, 1)) {
      fill(at, 1, Math.min(end - at, Math.max(pieceBytes, mostPieceBytes)));
    }
    return Math.min(end - at, window.heldFrom(file, at));
  }

  private boolean isHeld(int at, int bytes) {
    return window.heldFrom(file, at) >= bytes;
  }

  private void fill(int at, int least, int most) throws IOException {
    if (most > window.capacity()) {
      window.grow(most);
    }
    long end = Math.min(to, (long) Math.max(wholeTo, next) + HEAD_BYTES);
    window.fill(file, at, least, (int) Math.min(Math.max(most, window.aheadBytesAt(at)), end - at));
  }
}
