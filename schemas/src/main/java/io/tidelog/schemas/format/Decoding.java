package io.tidelog.schemas.format;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonStreamContext;
import com.fasterxml.jackson.core.StreamWriteConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * One key or value on its way from bytes to JSON. No size or count in the input is trusted: nothing
 * is allocated for it, and each value counts against a limit. The readers recurse only where the
 * JSON nests, so its depth bounds their stack.
 */
public final class Decoding {
  /** Of the input, and of the JSON. Decoding takes several times as much of a broker's heap. */
  public static final int MAX_BYTES =
      (int) Math.min(16 << 20, Runtime.getRuntime().maxMemory() / 64);

  /** The most fields whose places are noted. */
  public static final int MAX_FIELDS = 500;

  /** The path of the field that holds Protobuf's message indexes. */
  public static final String INDEXES = "message indexes";

  static final int MAX_DEPTH = 200;
  static final int MAX_VALUES = Math.min(1_000_000, MAX_BYTES / 8);

  /** Nulls, empty records and Protobuf's defaults take no bytes. */
  private static final int FREE_VALUES = 10_000;

  private static final int VALUES_PER_BYTE = 128;
  private static final int MAX_FIELD_CHARS = 200;

  private static final JsonFactory FACTORY =
      JsonFactory.builder()
          .enable(JsonWriteFeature.COMBINE_UNICODE_SURROGATES_IN_UTF8)
          .streamWriteConstraints(
              StreamWriteConstraints.builder().maxNestingDepth(MAX_DEPTH).build())
          .build();

  /** Where a field's bytes are, and its value as JSON, which may be shortened. */
  public record Field(String path, int start, int end, String json) {}

  /** The output, which never grows past the limit. */
  private static final class Text extends ByteArrayOutputStream {
    private boolean isFull;

    Text(int size) {
      super(size);
    }

    @Override
    public synchronized void write(byte[] more, int offset, int length) {
      isFull |= length > MAX_BYTES - count;
      if (!isFull) {
        super.write(more, offset, length);
      }
    }

    String from(int start) {
      int from = start < count && (buf[start] == ':' || buf[start] == ',') ? start + 1 : start;
      return new String(
          buf, from, Math.min(count - from, 4 * MAX_FIELD_CHARS), StandardCharsets.UTF_8);
    }
  }

  final byte[] bytes;
  int position;
  int limit;
  JsonGenerator json;
  String unchecked;

  private final Text text;
  private final List<Field> fields;
  private final long maxValues;
  private long values;
  private long steps;
  private String name;

  /**
   * @param start where the data begins, behind a schema id or at 0
   * @param findsFields whether to note where the first fields are
   */
  public Decoding(byte[] bytes, int start, boolean findsFields) {
    this.bytes = bytes;
    this.position = start;
    this.limit = bytes.length;
    this.text = new Text(Math.min(4096, 64 + 3 * bytes.length));
    this.fields = findsFields ? new ArrayList<>() : null;
    this.maxValues = Math.min(MAX_VALUES, FREE_VALUES + (long) VALUES_PER_BYTE * bytes.length);
  }

  /** Returns compact JSON. Call it once. */
  public byte[] run(Schema schema, String message) throws SchemaException {
    try (JsonGenerator generator = FACTORY.createGenerator(text)) {
      json = generator;
      name = schema.read(this, position > 0, message);
      generator.flush();
      count();
    } catch (StreamConstraintsException e) {
      throw new SchemaException(
          "it is nested more than " + MAX_DEPTH + " deep, or has too long a number or name");
    } catch (JsonProcessingException e) {
      throw new SchemaException("it is not JSON: " + e.getOriginalMessage());
    } catch (IOException e) {
      throw new SchemaException("it cannot be read: " + e.getMessage());
    }
    return text.toByteArray();
  }

  /** The full name of the record or message, or null. */
  public String name() {
    return name;
  }

  /** Why JSON was not validated against its schema; null if it was, and for other formats. */
  public String unchecked() {
    return unchecked;
  }

  public List<Field> fields() {
    return fields;
  }

  /** The effort so far, also of a failure, in units that compare with bytes. */
  public long work() {
    return text.size() + 16 * (values + steps);
  }

  /** Counts one value. */
  void count() throws SchemaException {
    if (++values > maxValues) {
      throw new SchemaException("it has more than " + maxValues + " values");
    }
    if (text.isFull) {
      throw new SchemaException("its JSON has more than " + MAX_BYTES + " bytes");
    }
  }

  /** Counts work that yields no value. */
  void addWork(long more) {
    steps += more;
  }

  /** Call it before a scalar is written, and pass the result to {@link #endField}. */
  int beginField() throws IOException {
    if (fields == null || fields.size() >= MAX_FIELDS) {
      return -1;
    }
    json.flush();
    return text.size();
  }

  void endField(int begun, int start, int end) throws IOException {
    if (begun >= 0 && end > start) {
      json.flush();
      addField(path(false), start, end, text.from(begun));
    }
  }

  void addField(String path, int start, int end, String value) {
    if (fields != null && fields.size() < MAX_FIELDS) {
      fields.add(
          new Field(
              SchemaException.shorten(path, MAX_FIELD_CHARS),
              start,
              end,
              SchemaException.shorten(value, MAX_FIELD_CHARS)));
    }
  }

  /**
   * @param isAhead whether the value has not been written yet
   */
  private String path(boolean isAhead) {
    StringBuilder path = new StringBuilder();
    for (JsonStreamContext at = json.getOutputContext(); !at.inRoot(); at = at.getParent()) {
      if (at.inArray()) {
        boolean isNext = isAhead && at == json.getOutputContext();
        path.insert(0, "[" + (isNext ? at.getEntryCount() : at.getCurrentIndex()) + "]");
      } else if (at.getCurrentName() != null) {
        path.insert(0, "." + SchemaException.shorten(at.getCurrentName(), MAX_FIELD_CHARS));
      }
    }
    return path.indexOf(".") == 0 ? path.substring(1) : path.toString();
  }

  /** The input does not match the schema at the current position. */
  SchemaException mismatch(String problem) {
    String path = path(true);
    return new SchemaException(
        problem + " at byte " + position + (path.isEmpty() ? "" : ", in " + path));
  }

  /** Moves past this many bytes, and returns where they start. */
  int skip(long length) throws SchemaException {
    if (length < 0 || length > limit - position) {
      throw mismatch("expected " + length + " bytes but found " + (limit - position));
    }
    position += (int) length;
    return position - (int) length;
  }

  long varint() throws SchemaException {
    long value = 0;
    for (int shift = 0; shift < Long.SIZE; shift += 7) {
      if (position >= limit) {
        throw mismatch("the data ends");
      }
      byte next = bytes[position++];
      value |= (next & 0x7fL) << shift;
      if (next >= 0) {
        return value;
      }
    }
    throw mismatch("a number has more than 10 bytes");
  }

  long zigzag() throws SchemaException {
    long value = varint();
    return (value >>> 1) ^ -(value & 1);
  }

  long littleEndian(int length) throws SchemaException {
    int start = skip(length);
    long value = 0;
    for (int i = length - 1; i >= 0; i--) {
      value = value << 8 | (bytes[start + i] & 0xff);
    }
    return value;
  }

  String string(long length) throws SchemaException {
    int start = skip(length);
    try {
      return StandardCharsets.UTF_8
          .newDecoder()
          .decode(ByteBuffer.wrap(bytes, start, (int) length))
          .toString();
    } catch (CharacterCodingException e) {
      position = start;
      throw mismatch("a string is not UTF-8");
    }
  }

  void copyString(long length) throws SchemaException, IOException {
    int start = skip(length);
    for (int i = start; i < position; i++) {
      if (bytes[i] < 0) {
        position = start;
        string(length);
        break;
      }
    }
    json.writeUTF8String(bytes, start, (int) length);
  }

  void copyBase64(long length) throws SchemaException, IOException {
    json.writeBinary(bytes, skip(length), (int) length);
  }
}
