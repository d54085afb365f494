package io.tidelog.storage.checkpoint;

import io.tidelog.disk.DiskFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Reads text line by line in bounded memory. Keeps only the beginning of a line that is longer than
 * any valid checkpoint line.
 */
final class LineReader implements Closeable {
  private static final int PIECE_BYTES = 8 << 10;
  private static final int MAX_LINE_BYTES = 4096;

  /** Null if the piece is the whole text. */
  private final DiskFile file;

  private final long sizeBytes;
  private final ByteBuffer piece;
  private final byte[] line;
  private long at;
  private boolean isAfterReturn;
  private boolean isCutOff;

  private LineReader(DiskFile file, long sizeBytes) {
    this.file = file;
    this.sizeBytes = sizeBytes;
    this.piece = ByteBuffer.allocate((int) Math.min(sizeBytes, PIECE_BYTES)).limit(0);
    this.line = new byte[(int) Math.min(sizeBytes, MAX_LINE_BYTES)];
  }

  /** Reads text that is already in memory. */
  LineReader(ByteBuffer text) {
    this.file = null;
    this.sizeBytes = text.remaining();
    this.piece = text;
    this.line = new byte[Math.min(text.remaining(), MAX_LINE_BYTES)];
  }

  /** Reads a file, which is closed with the reader, or at once if this fails. */
  static LineReader of(DiskFile file) throws IOException {
    try {
      return new LineReader(file, file.sizeBytes());
    } catch (IOException e) {
      file.close();
      throw e;
    }
  }

  /** Length of the file. */
  long sizeBytes() {
    return sizeBytes;
  }

  /** The next line without its line feed, carriage return or both; null at the end. */
  String next() throws IOException {
    int length = 0;
    boolean isAny = false;
    while (hasByte()) {
      byte next = piece.get();
      boolean isSecondOfTwo = next == '\n' && isAfterReturn;
      isAfterReturn = next == '\r';
      if (isSecondOfTwo) {
        continue;
      }
      if (next == '\n' || next == '\r') {
        return text(length);
      }
      isAny = true;
      if (length < line.length) {
        line[length++] = next;
      }
    }
    isCutOff = isAny;
    return isAny ? text(length) : null;
  }

  /** Whether the last line has no line terminator, so that it may be truncated. */
  boolean isCutOff() {
    return isCutOff;
  }

  private String text(int length) {
    return new String(line, 0, length, StandardCharsets.UTF_8);
  }

  private boolean hasByte() throws IOException {
    if (!piece.hasRemaining() && file != null) {
      at += file.read(piece.clear(), at);
      piece.flip();
    }
    return piece.hasRemaining();
  }

  @Override
  public void close() throws IOException {
    if (file != null) {
      file.close();
    }
  }
}
