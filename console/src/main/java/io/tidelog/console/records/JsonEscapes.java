package io.tidelog.console.records;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Reads the escapes of JSON strings, which many serializers write for all but ASCII. */
@NullMarked
final class JsonEscapes {
  private static final String LETTERS = "\"\\/bfnrt";
  private static final String MEANINGS = "\"\\/\b\f\n\r\t";
  private static final int UNIT_BYTES = 6;
  private static final long EACH_BYTE = 0x0101010101010101L;

  private JsonEscapes() {}

  /** A copy with each valid escape replaced by its UTF-8. Null if there is no backslash. */
  static @Nullable ByteBuffer resolve(ByteBuffer text) {
    int at = text.position();
    int end = nextBackslash(text, at);
    if (end == text.limit()) {
      return null;
    }
    ByteBuffer plain = ByteBuffer.allocate(text.remaining());
    while (at < text.limit()) {
      plain.put(plain.position(), text, at, end - at).position(plain.position() + end - at);
      at = end == text.limit() ? end : end + resolveOne(text, end, plain);
      end = nextBackslash(text, at);
    }
    return plain.flip();
  }

  /** Returns how many bytes of the text it has read. */
  private static int resolveOne(ByteBuffer text, int at, ByteBuffer plain) {
    int letter = at + 1 < text.limit() ? LETTERS.indexOf(text.get(at + 1)) : -1;
    if (letter >= 0) {
      plain.put((byte) MEANINGS.charAt(letter));
      return 2;
    }
    int unit = unitAt(text, at);
    if (unit < 0) {
      plain.put((byte) '\\');
      return 1;
    }
    char next = Character.isHighSurrogate((char) unit) ? (char) unitAt(text, at + UNIT_BYTES) : 0;
    int codePoint =
        Character.isLowSurrogate(next) ? Character.toCodePoint((char) unit, next) : unit;
    plain.put(Character.toString(codePoint).getBytes(StandardCharsets.UTF_8));
    return UNIT_BYTES * Character.charCount(codePoint);
  }

  /** The UTF-16 unit of an escape with four hex digits, or -1. */
  private static int unitAt(ByteBuffer text, int at) {
    if (text.limit() - at < UNIT_BYTES || text.get(at) != '\\' || text.get(at + 1) != 'u') {
      return -1;
    }
    int unit = 0;
    for (int i = at + 2; i < at + UNIT_BYTES; i++) {
      if (!HexFormat.isHexDigit(text.get(i))) {
        return -1;
      }
      unit = unit * 16 + HexFormat.fromHexDigit(text.get(i));
    }
    return unit;
  }

  /** Or the limit. It tests eight bytes at once, because a search calls it for every record. */
  private static int nextBackslash(ByteBuffer text, int from) {
    int at = from;
    for (; at <= text.limit() - Long.BYTES; at += Long.BYTES) {
      long zeroAtBackslash = text.getLong(at) ^ (EACH_BYTE * '\\');
      if (((zeroAtBackslash - EACH_BYTE) & ~zeroAtBackslash & (EACH_BYTE << 7)) != 0) {
        break;
      }
    }
    while (at < text.limit() && text.get(at) != '\\') {
      at++;
    }
    return at;
  }
}
