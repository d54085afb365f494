package io.tidelog.it;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * Builds requests from YAML, at any version. Fields have the names of Kafka's message definitions,
 * and those that the version lacks are left out.
 */
final class YamlRequests {
  private static final YAMLMapper YAML = new YAMLMapper();
  private static final JsonMapper JSON =
      JsonMapper.builder().enable(JsonReadFeature.ALLOW_JAVA_COMMENTS).build();
  private static final Map<ApiKeys, JsonNode> DEFINITIONS = new ConcurrentHashMap<>();
  private static final Map<Class<?>, Method[]> METHODS = new ConcurrentHashMap<>();
  private static final long TIMESTAMP_MS = System.currentTimeMillis();

  private final JsonNode definition;
  private final short version;
  private final UnaryOperator<String> variables;

  private YamlRequests(ApiKeys api, short version, UnaryOperator<String> variables) {
    this.definition = DEFINITIONS.computeIfAbsent(api, YamlRequests::readDefinition);
    this.version = version;
    this.variables = variables;
  }

  static JsonNode parse(String yaml) {
    try {
      return YAML.readTree(yaml);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * @param variables gives the text for a value that starts with $
   */
  static ApiMessage build(
      ApiKeys api, short version, JsonNode fields, UnaryOperator<String> variables) {
    YamlRequests builder = new YamlRequests(api, version, variables);
    ApiMessage request = api.messageType.newRequest();
    try {
      builder.fill(request, fields, builder.definition);
    } catch (ReflectiveOperationException e) {
      throw new IllegalArgumentException("Cannot build " + api + " from " + fields, e);
    }
    return request;
  }

  private static JsonNode readDefinition(ApiKeys api) {
    try (InputStream in =
        ApiKeys.class.getResourceAsStream("/common/message/" + api.name + "Request.json")) {
      return JSON.readTree(in);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void fill(Object message, JsonNode fields, JsonNode struct)
      throws ReflectiveOperationException {
    for (Map.Entry<String, JsonNode> given : fields.properties()) {
      JsonNode field = named(struct.get("fields"), given.getKey());
      if (hasVersion(field.get("versions").asText())) {
        String name = "set" + given.getKey();
        Method setter =
            Arrays.stream(METHODS.computeIfAbsent(message.getClass(), Class::getMethods))
                .filter(method -> method.getName().equalsIgnoreCase(name))
                .findFirst()
                .orElseThrow();
        setter.invoke(
            message, value(setter.getGenericParameterTypes()[0], given.getValue(), field));
      }
    }
  }

  private static JsonNode named(JsonNode all, String name) {
    for (JsonNode one : all) {
      if (one.get("name").asText().equalsIgnoreCase(name)) {
        return one;
      }
    }
    throw new IllegalArgumentException("The message definition has no " + name);
  }

  /** A range is written as 3, 3+ or 3-5. */
  private boolean hasVersion(String range) {
    String[] ends = range.replace("+", "-" + Short.MAX_VALUE).split("-", -1);
    return Integer.parseInt(ends[0]) <= version
        && version <= Integer.parseInt(ends[ends.length - 1]);
  }

  private Object value(Type type, JsonNode given, JsonNode field)
      throws ReflectiveOperationException {
    if (given.isNull()) {
      return null;
    }
    if (given.isArray()) {
      return collection(type, given, field);
    }
    Class<?> target = (Class<?>) type;
    if (given.isObject()) {
      Object struct = target.getConstructor().newInstance();
      fill(
          struct,
          given,
          field.has("fields")
              ? field
              : named(definition.get("commonStructs"), target.getSimpleName()));
      return struct;
    }
    String text = given.asText().startsWith("$") ? variables.apply(given.asText()) : given.asText();
    return switch (target.getSimpleName()) {
      case "boolean" -> Boolean.valueOf(text);
      case "byte", "Byte" -> Byte.valueOf(text);
      case "short", "Short" -> Short.valueOf(text);
      case "int", "Integer" -> Integer.valueOf(text);
      case "long", "Long" -> Long.valueOf(text);
      case "double" -> Double.valueOf(text);
      case "Uuid" -> Uuid.fromString(text);
      case "byte[]" -> Base64.getDecoder().decode(text);
      case "BaseRecords" -> records(text.equals("transactional"));
      default -> text;
    };
  }

  @SuppressWarnings("unchecked")
  private Collection<Object> collection(Type type, JsonNode given, JsonNode field)
      throws ReflectiveOperationException {
    Collection<Object> items = new ArrayList<>();
    Type generic = type;
    if (type instanceof Class<?> keyed) {
      items = (Collection<Object>) keyed.getConstructor().newInstance();
      generic = keyed.getGenericSuperclass();
    }
    for (JsonNode item : given) {
      items.add(value(((ParameterizedType) generic).getActualTypeArguments()[0], item, field));
    }
    return items;
  }

  private static MemoryRecords records(boolean isTransactional) {
    SimpleRecord record = new SimpleRecord(TIMESTAMP_MS, "value".getBytes(UTF_8));
    return isTransactional
        ? MemoryRecords.withTransactionalRecords(Compression.NONE, 999_999L, (short) 0, 0, record)
        : MemoryRecords.withRecords(Compression.NONE, record);
  }
}
