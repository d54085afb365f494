package io.tidelog.disk;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.charset.CodingErrorAction;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Turns a file that a user wrote into text. It is UTF-8, unless its byte order mark says UTF-16. No
 * encoding is guessed, because a wrong guess silently changes a password or a path.
 */
@NullMarked
public final class TextFile {
  private TextFile() {}

  /** The file is too large, or is not text. The message is a predicate, and quotes nothing. */
  public static final class InvalidTextException extends IOException {
    private static final long serialVersionUID = 1L;

    private InvalidTextException(String predicate) {
      super(predicate);
    }
  }

  /** The text, without byte order marks. */
  public static String read(InputStream in, int maxBytes) throws IOException {
    return read(in, maxBytes, UnaryOperator.identity());
  }

  /** Like {@link #read}, but comments may have any bytes, as Kafka's Latin-1 files do. */
  public static String readProperties(InputStream in, int maxBytes) throws IOException {
    // After a backslash, a line that starts with # continues a value.
    String comment = "(?m)^(?<!\\\\[\r\n])(?<!\\\\\r\n)[ \t\f]*[#!][^\r\n]*";
    return read(in, maxBytes, text -> Pattern.compile(comment).matcher(text).replaceAll("#"));
  }

  private static String read(InputStream in, int maxBytes, UnaryOperator<String> significant)
      throws IOException {
    byte[] bytes = in.readNBytes(maxBytes + 1);
    if (bytes.length > maxBytes) {
      throw new InvalidTextException("has more than %,d bytes".formatted(maxBytes));
    }
    int mark = bytes.length < 2 ? 0 : ByteBuffer.wrap(bytes).getChar();
    Charset charset = mark == 0xFEFF || mark == 0xFFFE ? UTF_16 : UTF_8;
    // No text has a NUL, so it stands for invalid bytes, and for UTF-16 without a mark.
    String text =
        charset
            .newDecoder()
            .onMalformedInput(CodingErrorAction.REPLACE)
            .replaceWith("\0")
            .decode(ByteBuffer.wrap(bytes))
            .toString()
            .replace("\uFEFF", ""); // Concatenated files have marks in the middle too.
    String checked = text.indexOf(0) < 0 ? "" : significant.apply(text);
    int invalid = checked.indexOf(0);
    if (invalid >= 0) {
      throw new InvalidTextException(
          "is not %s text in line %d; save it as UTF-8"
              .formatted(charset, checked.substring(0, invalid + 1).lines().count()));
    }
    return text;
  }
}
