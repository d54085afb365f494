package io.tidelog.http;

import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.SerializableString;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.StreamWriteFeature;
import com.fasterxml.jackson.core.exc.InputCoercionException;
import com.fasterxml.jackson.core.io.CharacterEscapes;
import com.fasterxml.jackson.core.io.SerializedString;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.exc.UnrecognizedPropertyException;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import io.tidelog.protocol.OneLine;
import io.tidelog.storage.text.Escape;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collection;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;

/** The JSON of the API. */
public final class Json {
  /** Larger numbers lose digits in JavaScript, so they are written as strings. */
  private static final long MAX_EXACT = (1L << 53) - 1;

  /** Bounds the objects that one request body can turn into. */
  private static final int MAX_TOKENS = 200_000;

  /** A page limits the rows, but clients choose ids of up to 32 KiB, which escapes make longer. */
  static final int MAX_BYTES =
      (int) Math.max(8 << 20, Math.min(32 << 20, Runtime.getRuntime().maxMemory() / 64));

  private static final int MAX_DEPTH = 64;
  private static final ObjectMapper MAPPER = newMapper();

  private Json() {}

  public static ObjectMapper mapper() {
    return MAPPER;
  }

  /**
   * The JSON of a value.
   *
   * @throws HttpException if it exceeds {@link #MAX_BYTES}
   */
  public static byte[] write(Object value) {
    try {
      ByteArrayOutputStream bytes = new LimitedBytes();
      MAPPER.writeValue(bytes, value);
      return bytes.toByteArray();
    } catch (IOException e) {
      if (e.getCause() instanceof HttpException tooLarge) {
        throw tooLarge;
      }
      throw new UncheckedIOException(e);
    }
  }

  static <T> T read(byte[] body, Class<T> type) {
    try {
      T value = MAPPER.readValue(body, type);
      if (value == null) {
        throw HttpException.badRequest("The body must be a JSON object.");
      }
      return value;
    } catch (IOException e) {
      throw HttpException.badRequest(describe(e));
    }
  }

  /** Jackson's own messages name Java classes. */
  private static String describe(IOException failure) {
    if (failure.getCause() instanceof HttpException fromConstructor) {
      return fromConstructor.getMessage();
    }
    if (failure instanceof UnrecognizedPropertyException unknown) {
      return "Unknown field \"%s\". The fields are %s."
          .formatted(
              pathOf(unknown),
              String.join(
                  ", ",
                  unknown.getKnownPropertyIds().stream().map(String::valueOf).sorted().toList()));
    }
    if (failure instanceof MismatchedInputException mismatch) {
      return mismatch.getPath().isEmpty()
          ? "The body must be one JSON object."
          : "Invalid value for %s: expected %s."
              .formatted(pathOf(mismatch), nameOf(mismatch.getTargetType()));
    }
    if (failure.getCause() instanceof InputCoercionException
        && failure instanceof JsonMappingException inField) {
      return "Invalid value for " + pathOf(inField) + ": the number is out of range.";
    }
    String reason =
        failure instanceof JsonProcessingException json
            ? json.getOriginalMessage()
            : failure.getMessage();
    // The rest of the message may quote the body, which may hold a password.
    return "The body is not valid JSON: "
        + OneLine.of(String.valueOf(reason).split("\\s*[:('`]", 2)[0])
        + ".";
  }

  private static String pathOf(JsonMappingException failure) {
    StringBuilder path = new StringBuilder();
    for (JsonMappingException.Reference step : failure.getPath()) {
      if (step.getFieldName() == null) {
        path.append('[').append(step.getIndex()).append(']');
      } else {
        path.append(path.isEmpty() ? "" : ".").append(step.getFieldName());
      }
    }
    return OneLine.of(path.toString());
  }

  private static String nameOf(Class<?> type) {
    if (type == null) {
      return "another type";
    } else if (type.isEnum()) {
      return "one of " + Arrays.toString(type.getEnumConstants());
    } else if (type == String.class) {
      return "a string";
    } else if (type == byte[].class) {
      return "a base64 string";
    } else if (type == boolean.class || type == Boolean.class) {
      return "true or false";
    } else if (type.isPrimitive() || Number.class.isAssignableFrom(type)) {
      return type == double.class || type == Double.class ? "a number" : "a whole number";
    }
    return type.isArray() || Collection.class.isAssignableFrom(type) ? "an array" : "an object";
  }

  private static ObjectMapper newMapper() {
    SimpleModule types = new SimpleModule();
    types.addSerializer(long.class, new Plain<>());
    types.addSerializer(Long.class, new Plain<>());
    types.addSerializer(Optional.class, new Plain<>());
    types.addSerializer(OptionalInt.class, new Plain<>());
    types.addSerializer(OptionalLong.class, new Plain<>());
    types.addSerializer(OptionalDouble.class, new Plain<>());
    types.addSerializer(Path.class, new Plain<>());
    types.setDeserializerModifier(new WholeNumbers());
    StreamReadConstraints limits =
        StreamReadConstraints.builder()
            .maxNestingDepth(MAX_DEPTH)
            .maxTokenCount(MAX_TOKENS)
            .build();
    return JsonMapper.builder(
            new JsonFactoryBuilder()
                .streamReadConstraints(limits)
                .characterEscapes(new ForTerminals())
                .build())
        .addModule(types)
        .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
        .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
        .enable(MapperFeature.ACCEPT_CASE_INSENSITIVE_ENUMS)
        .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
        .disable(StreamWriteFeature.AUTO_CLOSE_TARGET)
        .build();
  }

  private static final class LimitedBytes extends ByteArrayOutputStream {
    @Override
    public synchronized void write(byte[] bytes, int offset, int length) {
      if (length > MAX_BYTES - count) {
        throw HttpException.badRequest(
            "The response would exceed %d bytes. Ask for less with the parameter limit."
                .formatted(MAX_BYTES));
      }
      if (length > buf.length - count) { // Plain doubling could allocate twice the limit.
        buf = Arrays.copyOf(buf, Math.min(MAX_BYTES, 2 * (count + length)));
      }
      super.write(bytes, offset, length);
    }
  }

  /** Writes a wrapper as the value that it stands for. */
  private static final class Plain<T> extends JsonSerializer<T> {
    @Override
    public void serialize(T value, JsonGenerator out, SerializerProvider provider)
        throws IOException {
      if (value instanceof Long number && number >= -MAX_EXACT && number <= MAX_EXACT) {
        out.writeNumber(number);
      } else if (value instanceof Optional<?> optional) {
        provider.defaultSerializeValue(optional.orElse(null), out);
      } else if (value instanceof OptionalInt optional) {
        provider.defaultSerializeValue(optional.isPresent() ? optional.getAsInt() : null, out);
      } else if (value instanceof OptionalLong optional) {
        provider.defaultSerializeValue(optional.isPresent() ? optional.getAsLong() : null, out);
      } else if (value instanceof OptionalDouble optional) {
        provider.defaultSerializeValue(optional.isPresent() ? optional.getAsDouble() : null, out);
      } else {
        out.writeString(value.toString());
      }
    }
  }

  /** People read the API with curl, and JSON itself escapes only the ASCII control characters. */
  private static final class ForTerminals extends CharacterEscapes {
    private static final long serialVersionUID = 1L;
    private static final int[] ASCII = standardAsciiEscapesForJSON();

    @Override
    public int[] getEscapeCodesForAscii() {
      return ASCII;
    }

    @Override
    public SerializableString getEscapeSequence(int c) {
      return Escape.isNeeded((char) c) ? new SerializedString(Escape.of((char) c)) : null;
    }
  }
}
