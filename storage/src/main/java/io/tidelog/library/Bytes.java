package io.tidelog.library;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** Conversions of keys and values, all of which keep null. */
final class Bytes {
  private Bytes() {}

  static byte[] of(String text) {
    return text == null ? null : text.getBytes(StandardCharsets.UTF_8);
  }

  static byte[] copyOf(ByteBuffer buffer) {
    if (buffer == null) {
      return null;
    }
    byte[] bytes = new byte[buffer.remaining()];
    buffer.get(buffer.position(), bytes);
    return bytes;
  }

  static String text(byte[] bytes) {
    return bytes == null ? null : new String(bytes, StandardCharsets.UTF_8);
  }

  static ByteBuffer wrap(byte[] bytes) {
    return bytes == null ? null : ByteBuffer.wrap(bytes);
  }

  static long length(byte[] bytes) {
    return bytes == null ? 0 : bytes.length;
  }
}
