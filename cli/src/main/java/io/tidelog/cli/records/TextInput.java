package io.tidelog.cli.records;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.cli.terminal.Payload;
import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** Recognizes and converts what editors write: byte order marks, other encodings and line ends. */
final class TextInput {
  /** The mark of UTF-32LE starts with that of UTF-16LE, so it comes first. */
  private static final List<String> MARKED =
      List.of("UTF-32LE", "UTF-32BE", "UTF-16LE", "UTF-16BE", "UTF-8");

  private static final int MAX_MARK_BYTES = 4;
  private static final int SAMPLE_BYTES = 16;
  private static final Pattern UNMARKED_LE = Pattern.compile("([ -~\\t\\r]\\x00){2,}");
  private static final Pattern UNMARKED_BE = Pattern.compile("(\\x00[ -~\\t\\r]){2,}\\x00?");

  private TextInput() {}

  /** The encoding whose byte order mark the input starts with. */
  static Optional<String> markedEncoding(byte[] firstLine) {
    return MARKED.stream().filter(name -> startsWith(firstLine, mark(name))).findFirst();
  }

  /** UTF-16 without a mark shows as ASCII characters that alternate with zeros. */
  static Optional<String> unmarkedEncoding(byte[] firstLine) {
    String start = new String(firstLine, 0, Math.min(firstLine.length, SAMPLE_BYTES), ISO_8859_1);
    if (UNMARKED_LE.matcher(start).matches()) {
      return Optional.of("UTF-16LE");
    }
    return UNMARKED_BE.matcher(start).matches() ? Optional.of("UTF-16BE") : Optional.empty();
  }

  /** What {@code --text} would remove from UTF-8, judged by its first line. */
  static Optional<String> peculiarity(byte[] firstLine) {
    List<String> found = new ArrayList<>();
    if (startsWith(firstLine, mark("UTF-8"))) {
      found.add("starts with a byte order mark");
    }
    if (endsWithCarriageReturn(firstLine)) {
      found.add("has CRLF line endings");
    }
    return found.isEmpty() ? Optional.empty() : Optional.of(String.join(" and ", found));
  }

  /** Whether a line has no control characters, as text has, but is not UTF-8. */
  static boolean isOtherText(byte[] line) {
    int all = 0;
    for (byte b : line) {
      all |= b;
    }
    if (all >= 0) {
      return false;
    }
    for (byte b : line) {
      if (isControl(b)) {
        return false;
      }
    }
    return Payload.text(ByteBuffer.wrap(line)).isEmpty();
  }

  /** Whether an input without any line feed is text whose lines end in carriage returns. */
  static boolean hasCarriageReturnLines(byte[] all) {
    boolean hasBreak = false;
    for (int i = 0; i < all.length; i++) {
      if (isControl(all[i])) {
        return false;
      }
      hasBreak |= all[i] == '\r' && i < all.length - 1;
    }
    return hasBreak;
  }

  private static boolean isControl(byte b) {
    return b >= 0 && b < ' ' && b != '\t' && b != '\r';
  }

  static boolean endsWithCarriageReturn(byte[] line) {
    return line.length > 0 && line[line.length - 1] == '\r';
  }

  static byte[] withoutCarriageReturn(byte[] line) {
    return endsWithCarriageReturn(line) ? Arrays.copyOf(line, line.length - 1) : line;
  }

  /**
   * The input as UTF-8 without a byte order mark. Reading it throws {@link NotTextException} at
   * bytes that the encoding lacks.
   *
   * @param unmarked the encoding if there is no mark; null to pass such input unchanged
   */
  static InputStream decoded(InputStream raw, Charset unmarked) throws IOException {
    PushbackInputStream in = new PushbackInputStream(raw, MAX_MARK_BYTES);
    for (String name : MARKED) {
      if (skip(in, mark(name))) {
        return new Converted(in, Charset.forName(name));
      }
    }
    return unmarked == null ? in : new Converted(in, unmarked);
  }

  private static byte[] mark(String encoding) {
    return "\ufeff".getBytes(Charset.forName(encoding));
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

  /** The input has bytes that are invalid in its encoding. */
  static final class NotTextException extends IOException {
    private static final long serialVersionUID = 1L;

    private final String encoding;

    NotTextException(Charset encoding) {
      this.encoding = encoding.name().replaceFirst("(?<=UTF-\\d\\d)[LB]E", "");
    }

    InvalidLineException at(String place) {
      return encoding.equals("UTF-8")
          ? notUtf8().at(place)
          : new InvalidLineException(place + " is not valid " + encoding);
    }
  }

  static InvalidLineException notUtf8() {
    return InvalidLineException.ofWholeInput(
        "is not UTF-8 (name its encoding, such as --encoding windows-1252)");
  }

  /** Delivers all that precedes invalid input, which a Reader would drop. */
  private static final class Converted extends InputStream {
    private static final int CHUNK_BYTES = 64 * 1024;

    private final InputStream in;
    private final CharsetDecoder decoder;
    private final ByteBuffer raw = ByteBuffer.allocate(CHUNK_BYTES);
    private final CharBuffer chars;
    private ByteBuffer converted = ByteBuffer.allocate(0);
    private boolean isAtEnd;
    private boolean isInvalid;

    Converted(InputStream in, Charset encoding) {
      this.in = in;
      this.decoder = encoding.newDecoder();
      this.chars = CharBuffer.allocate(CHUNK_BYTES * (int) Math.ceil(decoder.maxCharsPerByte()));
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
      while (!converted.hasRemaining()) {
        if (isInvalid) {
          throw new NotTextException(decoder.charset());
        } else if (isAtEnd) {
          return false;
        }
        int count = in.read(raw.array(), raw.position(), raw.remaining());
        isAtEnd = count < 0;
        raw.position(raw.position() + Math.max(0, count)).flip();
        isInvalid = decoder.decode(raw, chars.clear(), isAtEnd).isError();
        raw.compact();
        converted = UTF_8.encode(chars.flip());
      }
      return true;
    }
  }
}
