package io.tidelog.console.records;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Base64;

/**
 * A key, a value or a header's value, as text if it is UTF-8 without control characters, and
 * otherwise as Base64.
 *
 * @param size of the whole, in bytes
 * @param truncated whether only its start is included
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
record Payload(int size, String text, String base64, boolean truncated) {

  /** Null for null. */
  static Payload of(ByteBuffer bytes, int maxBytes) {
    if (bytes == null) {
      return null;
    }
    boolean isTruncated = bytes.remaining() > maxBytes;
    byte[] shown = copy(bytes, Math.min(bytes.remaining(), maxBytes));
    CharBuffer chars = CharBuffer.allocate(shown.length);
    // A character that the truncation splits is left out, and is no error.
    boolean isUtf8 =
        !StandardCharsets.UTF_8
            .newDecoder()
            .decode(ByteBuffer.wrap(shown), chars, !isTruncated)
            .isError();
    return isUtf8 && chars.flip().chars().noneMatch(Payload::isControl)
        ? new Payload(bytes.remaining(), chars.toString(), null, isTruncated)
        : new Payload(
            bytes.remaining(), null, Base64.getEncoder().encodeToString(shown), isTruncated);
  }

  private static boolean isControl(int c) {
    return Character.isISOControl(c) && c != '\t' && c != '\n' && c != '\r';
  }

  static byte[] copy(ByteBuffer bytes, int count) {
    byte[] copy = new byte[count];
    bytes.get(bytes.position(), copy);
    return copy;
  }
}
