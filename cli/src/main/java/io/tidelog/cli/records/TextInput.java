package io.tidelog.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Recognizes and converts what Windows programs write: byte order marks, UTF-16 and CRLF. */
final class TextInput {
  private static final byte[] UTF_8_MARK = {(byte) 0xef, (byte) 0xbb, (byte) 0xbf};
  private static final byte[] UTF_16LE_MARK = {(byte) 0xff, (byte) 0xfe};
  private static final byte[] UTF_16BE_MARK = {(byte) 0xfe, (byte) 0xff};

  private TextInput() {}

  /** Whether the input that starts with this line is UTF-16. */
  static boolean isUtf16(byte[] firstLine) {
    return startsWith(firstLine, UTF_16LE_MARK) || startsWith(firstLine, UTF_16BE_MARK);
  }

  /** What {@code --text} would convert in an input, judged by its first line. */
  static Optional<String> peculiarity(byte[] firstLine) {
    if (isUtf16(firstLine)) {
      return Optional.of("is UTF-16");
    }
    List<String> found = new ArrayList<>();
    if (startsWith(firstLine, UTF_8_MARK)) {
      found.add("starts with a byte order mark");
    }
    if (endsWithCarriageReturn(firstLine)) {
      found.add("has CRLF line endings");
    }
    return found.isEmpty() ? Optional.empty() : Optional.of(String.join(" and ", found));
  }

  static boolean endsWithCarriageReturn(byte[] line) {
    return line.length > 0 && line[line.length - 1] == '\r';
  }

  static byte[] withoutCarriageReturn(byte[] line) {
    return endsWithCarriageReturn(line) ? Arrays.copyOf(line, line.length - 1) : line;
  }

  /** The input without its byte order mark, and as UTF-8 if the mark says UTF-16. */
  static InputStream decoded(InputStream raw) throws IOException {
    PushbackInputStream in = new PushbackInputStream(raw, UTF_8_MARK.length);
    if (skip(in, UTF_16LE_MARK)) {
      return new Utf16Input(in, ByteOrder.LITTLE_ENDIAN);
    } else if (skip(in, UTF_16BE_MARK)) {
      return new Utf16Input(in, ByteOrder.BIG_ENDIAN);
    }
    skip(in, UTF_8_MARK);
    return in;
  }

  /** Reads no further than the first difference, because a terminal may have only one line yet. */
  private static boolean skip(PushbackInputStream in, byte[] mark) throws IOException {
    for (int i = 0; i < mark.length; i++) {
      int next = in.read();
      if (next != Byte.toUnsignedInt(mark[i])) {
        if (next >= 0) {
          in.unread(next);
        }
        in.unread(mark, 0, i);
        return false;
      }
    }
    return true;
  }

  private static boolean startsWith(byte[] line, byte[] mark) {
    return line.length >= mark.length && Arrays.equals(line, 0, mark.length, mark, 0, mark.length);
  }

  /** Converts one line at a time, so that every line before invalid input is delivered. */
  private static final class Utf16Input extends InputStream {
    private static final int CHUNK_CHARS = 8_192;

    private final InputStream in;
    private final boolean isLittleEndian;
    private ByteBuffer converted = ByteBuffer.allocate(0);

    Utf16Input(InputStream in, ByteOrder order) {
      this.in = new BufferedInputStream(in);
      this.isLittleEndian = order.equals(ByteOrder.LITTLE_ENDIAN);
    }

    @Override
    public int read() throws IOException {
      return fill() ? Byte.toUnsignedInt(converted.get()) : -1;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
      if (!fill()) {
        return -1;
      }
      int count = Math.min(length, converted.remaining());
      converted.get(target, offset, count);
      return count;
    }

    private boolean fill() throws IOException {
      if (!converted.hasRemaining()) {
        StringBuilder chunk = new StringBuilder();
        for (int unit = nextUnit(); unit >= 0; unit = nextUnit()) {
          chunk.append((char) unit);
          if (unit == '\n'
              || (chunk.length() >= CHUNK_CHARS && !Character.isHighSurrogate((char) unit))
              || chunk.length() > CHUNK_CHARS) {
            break;
          }
        }
        converted = UTF_8.newEncoder().encode(CharBuffer.wrap(chunk));
      }
      return converted.hasRemaining();
    }

    private int nextUnit() throws IOException {
      int first = in.read();
      if (first < 0) {
        return -1;
      }
      int second = in.read();
      if (second < 0) {
        throw new CharacterCodingException();
      }
      return isLittleEndian ? (second << 8) | first : (first << 8) | second;
    }
  }
}
