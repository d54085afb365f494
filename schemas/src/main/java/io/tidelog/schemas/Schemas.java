package io.tidelog.schemas;

import io.tidelog.schemas.format.Decoding;
import io.tidelog.schemas.format.Schema;
import io.tidelog.schemas.format.SchemaException;
import io.tidelog.schemas.source.Registered;
import io.tidelog.schemas.source.SchemaSource;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * Finds the schema of a key or a value, and decodes it. Confluent's prefix is a zero byte and the
 * schema's id in four bytes, big-endian. A header may hold the prefix instead, or the byte 1 and a
 * GUID. Protobuf's message indexes are then in the header too.
 */
public final class Schemas implements AutoCloseable {
  public static final int PREFIX_BYTES = 5;
  public static final String KEY_HEADER = "__key_schema_id";
  public static final String VALUE_HEADER = "__value_schema_id";

  private static final int GUID_PREFIX_BYTES = 17;

  /** A parsed schema takes about ten times its text. */
  private static final long MAX_CACHED_CHARS = Schema.MAX_CHARS;

  private static final int LOOK_UP_WORK = 64 << 10;
  private static final String TOO_LARGE = "it has more than " + Decoding.MAX_BYTES + " bytes";

  /** Registries count ids from 1 or from 100,001. */
  private static final int MAX_LIKELY_ID = 1 << 20;

  /** All that a parsed schema depends on. */
  private record Texts(String type, String text, Map<String, String> references) {}

  /** Either a schema or an error. */
  private record Result(int id, Schema schema, String error, long chars, long untilMs) {}

  private interface LookUp {
    Optional<Registered> in(SchemaSource source) throws IOException;
  }

  private final List<SchemaSource> sources = new ArrayList<>();
  private final InstantSource clock;
  private final Cache<Texts, Result> parsed;
  private final Cache<Object, Result> byIdOrGuid = new Cache<>(MAX_CACHED_CHARS);

  /**
   * @param sources in the order in which they are asked
   */
  public Schemas(List<SchemaSource> sources, InstantSource clock) {
    this(clock, new Cache<>(MAX_CACHED_CHARS));
    sources.forEach(source -> this.sources.add(new CachedSource(source, clock)));
  }

  private Schemas(InstantSource clock, Cache<Texts, Result> parsed) {
    this.clock = clock;
    this.parsed = parsed;
  }

  /** These sources and one more. What only the new source has stays unknown to this object. */
  public Schemas and(SchemaSource last) {
    Schemas more = new Schemas(clock, parsed);
    more.sources.addAll(sources);
    more.sources.add(new CachedSource(last, clock));
    return more;
  }

  /** Null if there is no prefix. Ids start at 1, so a small 64-bit number is none. */
  private static Integer id(ByteBuffer bytes) {
    if (bytes.remaining() < PREFIX_BYTES || bytes.get(bytes.position()) != 0) {
      return null;
    }
    int id = 0;
    for (int i = 1; i < PREFIX_BYTES; i++) {
      id = id << 8 | (bytes.get(bytes.position() + i) & 0xff);
    }
    return id > 0 ? id : null;
  }

  /**
   * Never throws, and does not move the buffer.
   *
   * @param file is tried first; may be null
   * @return null for null, and if there is neither a prefix nor a file
   */
  public Decoded decode(ByteBuffer bytes, SchemaFile file) {
    return decode(bytes, file, false);
  }

  /**
   * Decodes a key or value whose schema id may be in a header.
   *
   * @param header the value of the last {@link #KEY_HEADER} or {@link #VALUE_HEADER}; may be null
   */
  public Decoded decode(ByteBuffer bytes, ByteBuffer header, SchemaFile file) {
    if (bytes == null || header == null) {
      return decode(bytes, file);
    }
    Integer id = id(header);
    ByteBuffer prefix = header.slice();
    if (id == null && (prefix.remaining() < GUID_PREFIX_BYTES || prefix.get(0) != 1)) {
      return failure("its header holds neither a schema id nor a GUID", null, 0);
    } else if (bytes.remaining() > Decoding.MAX_BYTES - prefix.remaining()) {
      return failure(TOO_LARGE, id, 0);
    }
    ByteBuffer whole = ByteBuffer.allocate(prefix.remaining() + bytes.remaining());
    whole.put(prefix).put(bytes.duplicate()).flip();
    int start = id == null ? GUID_PREFIX_BYTES : PREFIX_BYTES;
    Decoded byFile =
        file == null ? null : run(whole, start, id, file.schema, file.message, false, 0);
    if (byFile != null && byFile.error() == null) {
      return byFile;
    }
    Decoded registered = id == null ? byGuid(whole) : byId(whole, id, false);
    return byFile != null && registered.schema() == null ? byFile : registered;
  }

  private static Decoded failure(String error, Integer id, long work) {
    return new Decoded(null, error, id, null, null, null, work);
  }

  /** As {@link #decode}, with the places of the first fields. */
  public Decoded locate(ByteBuffer bytes, SchemaFile file) {
    return decode(bytes, file, true);
  }

  private Decoded decode(ByteBuffer buffer, SchemaFile file, boolean findsFields) {
    Integer id = buffer == null ? null : id(buffer);
    if (buffer == null || (id == null && file == null)) {
      return null;
    }
    if (buffer.remaining() > Decoding.MAX_BYTES) {
      return failure(TOO_LARGE, id, 0);
    }
    if (file == null) {
      return byId(buffer, id, findsFields);
    }
    boolean mayBePrefixed = id != null && !Boolean.FALSE.equals(file.isPrefixed);
    Decoded plain =
        mayBePrefixed && Boolean.TRUE.equals(file.isPrefixed)
            ? null
            : run(buffer, 0, null, file.schema, file.message, findsFields, 0);
    if (!mayBePrefixed) {
      return plain;
    }
    Decoded prefixed = run(buffer, PREFIX_BYTES, id, file.schema, file.message, findsFields, 0);
    boolean fitsPlain = plain != null && plain.error() == null;
    if (fitsPlain != (prefixed.error() == null)) {
      return fitsPlain ? plain : prefixed;
    }
    // Avro without a prefix can start with a zero too. If both readings fit, a known id decides.
    Decoded registered = byId(buffer, id, findsFields);
    if (fitsPlain) {
      return registered.error() == null ? prefixed : id > MAX_LIKELY_ID ? plain : plain.asGuess();
    }
    return registered.schema() != null
        ? registered
        : plain == null || id <= MAX_LIKELY_ID ? prefixed : plain;
  }

  private Decoded byId(ByteBuffer buffer, int id, boolean findsFields) {
    return registered(
        buffer,
        PREFIX_BYTES,
        id,
        () -> find("schema " + id, id, source -> source.byId(id)),
        findsFields);
  }

  private Decoded byGuid(ByteBuffer buffer) {
    UUID guid = new UUID(buffer.getLong(1), buffer.getLong(1 + Long.BYTES));
    return registered(
        buffer,
        GUID_PREFIX_BYTES,
        guid,
        () -> find("schema " + guid, 0, source -> source.byGuid(guid)),
        false);
  }

  private Decoded registered(
      ByteBuffer buffer, int start, Object idOrGuid, Supplier<Result> lookUp, boolean findsFields) {
    Result found = byIdOrGuid.get(idOrGuid);
    long work = 0;
    if (found == null || clock.millis() >= found.untilMs) {
      found = lookUp.get();
      byIdOrGuid.put(idOrGuid, found, found.chars);
      work = LOOK_UP_WORK + found.chars;
    }
    Integer id = found.id > 0 ? found.id : null;
    return found.schema == null
        ? failure(found.error, id, work)
        : run(buffer, start, id, found.schema, null, findsFields, work);
  }

  private static Decoded run(
      ByteBuffer buffer,
      int start,
      Integer id,
      Schema schema,
      String message,
      boolean findsFields,
      long work) {
    byte[] bytes = new byte[buffer.remaining()];
    buffer.get(buffer.position(), bytes);
    Decoding decoding = new Decoding(bytes, start, findsFields);
    byte[] json = null;
    String error = null;
    try {
      json = decoding.run(schema, message);
    } catch (SchemaException e) {
      error =
          "it does not match " + (start == 0 ? "the schema" : "its schema") + ": " + e.getMessage();
    }
    return new Decoded(
        json,
        error,
        id,
        schema,
        decoding.name(),
        decoding.fields(),
        work + decoding.work(),
        false,
        decoding.unchecked());
  }

  /**
   * Whether a source has a version of the subject.
   *
   * @throws SchemaException if none has, and a source cannot be read
   */
  public boolean has(String subject) throws SchemaException {
    List<String> problems = new ArrayList<>();
    for (SchemaSource source : sources) {
      try {
        if (source.bySubject(subject, SchemaSource.LATEST).isPresent()) {
          return true;
        }
      } catch (IOException e) {
        problems.add(e.getMessage());
      }
    }
    if (!problems.isEmpty()) {
      throw new SchemaException(String.join("; ", problems));
    }
    return false;
  }

  /**
   * @param version a number, or {@link SchemaSource#LATEST}
   * @param message the name of a Protobuf message; null for the first
   */
  public SchemaEncoder encoder(String subject, int version, String message) throws SchemaException {
    return encoder(
        find(describe(subject, version), 0, source -> source.bySubject(subject, version)), message);
  }

  public SchemaEncoder encoder(int id, String message) throws SchemaException {
    return encoder(find("schema " + id, id, source -> source.byId(id)), message);
  }

  private static SchemaEncoder encoder(Result found, String message) throws SchemaException {
    if (found.schema == null) {
      throw new SchemaException(found.error);
    }
    return new SchemaEncoder(found.schema, found.id, message);
  }

  private static String describe(String subject, int version) {
    return (version == SchemaSource.LATEST ? "" : "version " + version + " of ")
        + "subject "
        + subject;
  }

  private Result find(String what, int usualId, LookUp lookUp) {
    List<String> problems = new ArrayList<>();
    for (SchemaSource source : sources) {
      try {
        Optional<Registered> found = lookUp.in(source);
        if (found.isPresent()) {
          Result result = parse(found.get(), source);
          if (result.schema != null) {
            int id = usualId > 0 ? usualId : found.get().id();
            return new Result(
                id, result.schema, null, result.chars, clock.millis() + CachedSource.KEEP_MS);
          }
          problems.add(result.error);
          break;
        }
        problems.add("it is not in " + source.name());
      } catch (IOException | SchemaException e) {
        problems.add(e.getMessage());
      }
    }
    String reasons = problems.isEmpty() ? "no registry is set" : String.join("; ", problems);
    String error = what + " is not available: " + reasons;
    return new Result(usualId, null, error, error.length(), clock.millis() + CachedSource.RETRY_MS);
  }

  private Result parse(Registered schema, SchemaSource source) throws IOException, SchemaException {
    Map<String, String> references = new LinkedHashMap<>();
    long chars = addReferences(schema, source, new HashSet<>(), references, 0);
    Texts texts = new Texts(schema.type(), schema.text(), references);
    Result result = parsed.get(texts);
    if (result == null) {
      try {
        Schema parsedSchema = Schema.parse(type(schema), schema.text(), references, name -> null);
        result = new Result(0, parsedSchema, null, chars, 0);
      } catch (SchemaException e) {
        result = new Result(0, null, e.getMessage(), chars, 0);
      }
      parsed.put(texts, result, chars);
    }
    return result;
  }

  private static Schema.Type type(Registered schema) throws SchemaException {
    try {
      return schema.type().isEmpty()
          ? Schema.Type.of(schema.text())
          : Schema.Type.valueOf(schema.type());
    } catch (IllegalArgumentException e) {
      throw new SchemaException("it has the unknown type " + schema.type());
    }
  }

  /** Adds each reference after those that it needs. Returns the characters so far. */
  private static long addReferences(
      Registered schema,
      SchemaSource source,
      Set<String> seen,
      Map<String, String> texts,
      long charsBefore)
      throws IOException, SchemaException {
    long chars = charsBefore + schema.weight();
    if (chars > Schema.MAX_CHARS || seen.size() > Schema.MAX_REFERENCES) {
      throw new SchemaException(
          "with its references it has more than %d characters or %d schemas"
              .formatted(Schema.MAX_CHARS, Schema.MAX_REFERENCES));
    }
    for (Registered.Reference reference : schema.references()) {
      if (seen.add(reference.name())) {
        Optional<Registered> found = source.bySubject(reference.subject(), reference.version());
        if (found.isEmpty()) {
          throw new SchemaException(
              "it refers to %s, which is not in %s"
                  .formatted(describe(reference.subject(), reference.version()), source.name()));
        }
        chars = addReferences(found.get(), source, seen, texts, chars);
        texts.put(reference.name(), found.get().text());
      }
    }
    return chars;
  }

  @Override
  public void close() {
    sources.forEach(SchemaSource::close);
  }
}
