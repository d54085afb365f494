package io.tidelog.console.records;

import io.tidelog.record.HeaderCursor;
import io.tidelog.record.RecordCursor;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.function.Predicate;

/** Finds a text in the bytes of a record, in linear time (Knuth, Morris and Pratt). */
public final class TextSearch {
  static final int PIECE_CHARS = 4096;

  private final Scope scope;
  private final boolean matchCase;

  /** Whether case can be ignored byte by byte, without decoding UTF-8. */
  private final boolean isAscii;

  private final byte[] needle;

  /** The length of the longest proper prefix of the needle that ends at each index. */
  private final int[] fallback;

  enum Scope {
    ALL,
    KEY,
    VALUE,
    HEADERS
  }

  TextSearch(String text, Scope scope, boolean matchCase) {
    this.scope = scope;
    this.matchCase = matchCase;
    this.isAscii = text.chars().allMatch(c -> c < 0x80);
    this.needle = (matchCase ? text : fold(text)).getBytes(StandardCharsets.UTF_8);
    this.fallback = new int[needle.length];
    for (int i = 1; i < needle.length; i++) {
      fallback[i] = advance(fallback[i - 1], needle[i]);
    }
  }

  /** Whether a name contains the text, in any case. {@link String#contains} can be quadratic. */
  public static Predicate<String> inNames(String text) {
    if (text.isEmpty()) {
      return name -> true;
    }
    TextSearch search = new TextSearch(text, Scope.ALL, false);
    return name -> search.isLiterallyIn(ByteBuffer.wrap(name.getBytes(StandardCharsets.UTF_8)));
  }

  /** Lower case has two sigmas, and picks one by the position in the word. */
  private static String fold(String text) {
    return text.toLowerCase(Locale.ROOT).replace('ς', 'σ');
  }

  /** Searches this key and value, and the record's headers. */
  boolean matches(ByteBuffer key, ByteBuffer value, RecordCursor record) {
    if ((covers(Scope.KEY) && isIn(key)) || (covers(Scope.VALUE) && isIn(value))) {
      return true;
    }
    if (covers(Scope.HEADERS)) {
      HeaderCursor headers = record.headers();
      while (headers.next()) {
        if (isIn(headers.key()) || isIn(headers.value())) {
          return true;
        }
      }
    }
    return false;
  }

  boolean covers(Scope part) {
    return scope == Scope.ALL || scope == part;
  }

  /** Whether the bytes hold the text as they are stored, or once JSON's escapes are resolved. */
  boolean isIn(ByteBuffer bytes) {
    return bytes != null && (isLiterallyIn(bytes) || isLiterallyIn(JsonEscapes.resolve(bytes)));
  }

  private boolean isLiterallyIn(ByteBuffer bytes) {
    if (bytes == null) {
      return false;
    }
    return (matchCase || isAscii ? advanceOver(0, bytes) : advanceOverFolded(bytes))
        == needle.length;
  }

  /** Decodes in pieces, because the copies of a whole value would take several times its size. */
  private int advanceOverFolded(ByteBuffer bytes) {
    CharsetDecoder decoder =
        StandardCharsets.UTF_8.newDecoder().onMalformedInput(CodingErrorAction.REPLACE);
    ByteBuffer rest = bytes.duplicate();
    CharBuffer piece = CharBuffer.allocate(Math.min(PIECE_CHARS, rest.remaining() + 1));
    int matched = 0;
    while (rest.hasRemaining() && matched < needle.length) {
      decoder.decode(rest, piece.clear(), true);
      matched = advanceOver(matched, StandardCharsets.UTF_8.encode(fold(piece.flip().toString())));
    }
    return matched;
  }

  private int advanceOver(int matchedSoFar, ByteBuffer text) {
    int matched = matchedSoFar;
    for (int i = text.position(); i < text.limit() && matched < needle.length; i++) {
      byte b = text.get(i);
      matched = advance(matched, !matchCase && b >= 'A' && b <= 'Z' ? (byte) (b + 'a' - 'A') : b);
    }
    return matched;
  }

  private int advance(int matchedSoFar, byte next) {
    int matched = matchedSoFar;
    while (matched > 0 && needle[matched] != next) {
      matched = fallback[matched - 1];
    }
    return needle[matched] == next ? matched + 1 : matched;
  }
}
