package io.tidelog.storage.checkpoint;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.zip.CRC32C;

/** Ends a text with its CRC-32C in eight hexadecimal digits, and a line feed. */
final class LineCrc {
  static final int BYTES = 9;

  private LineCrc() {}

  static String appendedTo(String text) {
    CRC32C crc = new CRC32C();
    crc.update(text.getBytes(StandardCharsets.UTF_8));
    return text + HexFormat.of().toHexDigits((int) crc.getValue()) + "\n";
  }

  static boolean ends(String text) {
    return text.length() > BYTES
        && text.equals(appendedTo(text.substring(0, text.length() - BYTES)));
  }
}
