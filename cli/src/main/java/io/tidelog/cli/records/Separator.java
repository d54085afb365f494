package io.tidelog.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses the text of {@code --key-separator}. */
final class Separator {
  private static final Pattern ESCAPE = Pattern.compile("\\\\([tnr0\\\\]|x\\p{XDigit}{2})");

  private Separator() {}

  /** Its bytes. A backslash that starts no known escape stands for itself. */
  static byte[] bytes(String text) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    int plain = 0;
    for (Matcher escape = ESCAPE.matcher(text); escape.find(); plain = escape.end()) {
      bytes.writeBytes(text.substring(plain, escape.start()).getBytes(UTF_8));
      bytes.write(
          switch (escape.group(1)) {
            case "t" -> '\t';
            case "n" -> '\n';
            case "r" -> '\r';
            case "0" -> 0;
            case "\\" -> '\\';
            default -> Integer.parseInt(escape.group(1).substring(1), 16);
          });
    }
    bytes.writeBytes(text.substring(plain).getBytes(UTF_8));
    return bytes.toByteArray();
  }
}
