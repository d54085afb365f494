package io.tidelog.it.hostile;

import static io.tidelog.it.hostile.Extremes.pick;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Field;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.RequestHeader;

/**
 * Builds one well-formed request from Kafka's schema of an API. A few fields, chosen at random, are
 * {@link Extremes}; the others are {@link Ordinary}.
 */
final class Generator {
  private static final String CLIENT_ID = "header.client_id";

  /** Roughly what one array or byte field may take. The largest still passes the default limits. */
  private static final List<Integer> SIZES =
      List.of(50_000, 200_000, 200_000, 200_000, 900_000, 900_000, 900_000, 3 << 20, 11 << 20);

  /**
   * A generated request.
   *
   * @param frame with its size and header
   * @param description the API, the version and the extreme fields
   */
  record Request(RequestHeader header, ByteBuffer frame, String description) {}

  /** How the elements of a long array differ. */
  private enum Elements {
    EQUAL,
    OTHER_NAMES,
    OTHER_NAMES_WITH_EQUAL_HASH_CODES,
    OTHER_NUMBERS
  }

  private final ApiKeys api;
  private final SplittableRandom random;
  private final Ordinary ordinary;
  private final int maxBytes;

  /** The paths of the extreme fields. Each has a seed, so that it is the same in all elements. */
  private final Map<String, Long> seeds = new HashMap<>();

  private final Map<String, String> described = new TreeMap<>();
  private Elements elements = Elements.EQUAL;
  private int index;

  private Generator(ApiKeys api, SplittableRandom random, Ordinary ordinary) {
    this.api = api;
    this.random = random;
    this.ordinary = ordinary;
    this.maxBytes = pick(random, SIZES);
  }

  static Schema schemaOf(ApiKeys api, short version) {
    return api.messageType.requestSchemas()[version];
  }

  /** The same seed gives the same extreme fields, up to this many. */
  static Request request(ApiKeys api, short version, int extremes, long seed, Ordinary ordinary) {
    return new Generator(api, new SplittableRandom(seed), ordinary).build(version, extremes);
  }

  private Request build(short version, int extremes) {
    Schema schema = schemaOf(api, version);
    List<String> paths = new ArrayList<>(List.of(CLIENT_ID));
    collectPaths("", schema, paths);
    for (int i = 0; i < extremes; i++) {
      seeds.put(pick(random, paths), random.nextLong());
    }
    String clientId = (String) value(CLIENT_ID, Type.NULLABLE_STRING);
    RequestHeader header = new RequestHeader(api, version, clientId, 1);
    ByteBuffer head =
        MessageUtil.toByteBufferAccessor(header.data(), header.headerVersion()).buffer();
    Struct body = struct("", schema);
    int size = head.remaining() + body.sizeOf();
    ByteBuffer frame = ByteBuffer.allocate(Integer.BYTES + size).putInt(size).put(head);
    body.writeTo(frame);
    String description = "%s v%d, %d bytes %s".formatted(api.name, version, size, described);
    return new Request(header, frame.flip(), description);
  }

  /** Arrays and strings are listed more often than numbers, because they cost a node more. */
  private static void collectPaths(String path, Type type, List<String> paths) {
    if (type instanceof Schema schema) {
      for (BoundField field : schema.fields()) {
        collectPaths(path + "." + field.def.name, field.def.type, paths);
      }
    } else if (type instanceof TaggedFields tagged) {
      paths.add(path);
      tagged.fields().values().forEach(f -> collectPaths(path + "." + f.name, f.type, paths));
    } else if (type.isArray()) {
      paths.addAll(Collections.nCopies(4, path));
      collectPaths(path + "[]", type.arrayElementType().orElseThrow(), paths);
    } else {
      paths.addAll(Collections.nCopies(kindOf(type).matches("STRING|BYTES|RECORDS") ? 3 : 1, path));
    }
  }

  private static String kindOf(Type type) {
    return type.toString().replace("COMPACT_", "").replace("NULLABLE_", "");
  }

  private Struct struct(String path, Schema schema) {
    Struct struct = new Struct(schema);
    for (BoundField field : schema.fields()) {
      struct.set(field, value(path + "." + field.def.name, field.def.type));
    }
    return struct;
  }

  /** The last name of a path. */
  private static String nameOf(String path) {
    return path.substring(path.lastIndexOf('.') + 1, path.length() - (path.endsWith("]") ? 2 : 0));
  }

  private boolean hasExtremeAtOrBelow(String path) {
    for (String extreme : seeds.keySet()) {
      if (extreme.startsWith(path)) {
        return true;
      }
    }
    return false;
  }

  private Object value(String path, Type type) {
    SplittableRandom extreme =
        seeds.containsKey(path) ? new SplittableRandom(seeds.get(path)) : null;
    if (type.isNullable()) {
      if (extreme != null && extreme.nextInt(10) == 0) {
        described.put(path, "null");
        return null;
      }
      if (!hasExtremeAtOrBelow(path) && ordinary.isNull(api, nameOf(path))) {
        return null;
      }
    }
    if (type instanceof Schema schema) {
      return struct(path, schema);
    }
    if (type instanceof TaggedFields tagged) {
      return tagged(path, tagged, extreme);
    }
    if (type.isArray()) {
      return array(path, type.arrayElementType().orElseThrow(), extreme);
    }
    if (extreme == null) {
      return varied(ordinaryValue(path, kindOf(type)));
    }
    Object value = extremeValue(nameOf(path), kindOf(type), extreme);
    described.computeIfAbsent(path, unused -> describe(value));
    return value instanceof String ? varied(value) : value;
  }

  private NavigableMap<Integer, Object> tagged(
      String path, TaggedFields tagged, SplittableRandom extreme) {
    NavigableMap<Integer, Object> values = new TreeMap<>();
    for (Map.Entry<Integer, Field> known : tagged.fields().entrySet()) {
      String below = path + "." + known.getValue().name;
      if (hasExtremeAtOrBelow(below)) {
        values.put(known.getKey(), value(below, known.getValue().type));
      }
    }
    if (extreme != null) {
      int count = Math.min(pick(extreme, Extremes.COUNTS), maxBytes / 8);
      byte[] data = new byte[extreme.nextBoolean() ? 0 : maxBytes / (count + 1)];
      for (int tag = 100; tag < 100 + count; tag++) {
        values.put(tag, new RawTaggedField(tag, data));
      }
      described.put(path, count + " unknown tags of " + data.length + " bytes");
    }
    return values;
  }

  private Object[] array(String path, Type type, SplittableRandom extreme) {
    if (extreme == null) {
      boolean isEmpty = ordinary.isEmptyArray(nameOf(path)) && !hasExtremeAtOrBelow(path);
      return isEmpty ? new Object[0] : new Object[] {value(path + "[]", type)};
    }
    int count = pick(extreme, Extremes.COUNTS);
    Elements outer = elements;
    int outerIndex = index;
    Elements kind = pick(extreme, List.of(Elements.values()));
    List<Object> values = new ArrayList<>();
    for (long bytes = 0; values.size() < count && bytes < maxBytes; ) {
      elements = kind;
      index = values.size();
      Object element =
          kind == Elements.EQUAL && index > 0 ? values.get(0) : value(path + "[]", type);
      bytes += type.sizeOf(element);
      values.add(element);
    }
    elements = outer;
    index = outerIndex;
    described.put(path, values.size() + " elements, " + kind);
    return values.toArray();
  }

  /** Makes a value differ from that in the other elements of a long array. */
  private Object varied(Object value) {
    if (elements == Elements.OTHER_NAMES_WITH_EQUAL_HASH_CODES) {
      if (value instanceof String text && text.length() < 200) {
        // "Aa" and "BB" have the same hash code.
        String bits = Integer.toBinaryString(index | 1 << 18);
        return text + bits.replace("0", "Aa").replace("1", "BB");
      }
      return value instanceof Uuid ? new Uuid(index, index) : value;
    }
    if (index > 0 && elements == Elements.OTHER_NAMES) {
      if (value instanceof String text) {
        // A long name must not grow.
        String suffix = "-" + index;
        return text.substring(0, text.length() - (text.length() > 200 ? suffix.length() : 0))
            + suffix;
      }
      return value instanceof Uuid ? new Uuid(1, index) : value;
    }
    return value;
  }

  private Object ordinaryValue(String path, String kind) {
    String field = nameOf(path);
    return switch (kind) {
      case "STRING" ->
          ordinary.string(api, nameOf(path.substring(0, path.lastIndexOf('.'))), field);
      case "BYTES" -> ordinary.bytes(field);
      case "RECORDS" -> ordinary.records();
      case "UUID" -> ordinary.uuid(api, field);
      case "BOOLEAN" -> field.startsWith("include_") || field.startsWith("allow_");
      case "FLOAT64" -> 1.0;
      case "INT32" ->
          (int) ordinary.number(field)
              + (elements == Elements.OTHER_NUMBERS && isIndex(field) ? index : 0);
      default -> narrowed(kind, ordinary.number(field));
    };
  }

  private static boolean isIndex(String field) {
    return !field.endsWith("epoch") && !field.endsWith("bytes") && !field.equals("num_partitions");
  }

  private Object extremeValue(String field, String kind, SplittableRandom extreme) {
    return switch (kind) {
      case "STRING" -> {
        boolean takesPattern =
            field.contains("pattern") || field.contains("regex") || field.equals("value");
        boolean isPattern = extreme.nextInt(10) < (takesPattern ? 6 : 1);
        yield pick(extreme, isPattern ? Extremes.PATTERNS : Extremes.STRINGS);
      }
      case "BYTES" -> Extremes.bytes(extreme, maxBytes);
      case "RECORDS" -> Extremes.records(extreme);
      case "UUID" ->
          pick(extreme, List.of(Uuid.ZERO_UUID, Uuid.METADATA_TOPIC_ID, new Uuid(-1, -1)));
      case "BOOLEAN" -> extreme.nextInt(4) > 0;
      case "FLOAT64" -> pick(extreme, Extremes.DOUBLES);
      default -> narrowed(kind, pick(extreme, Extremes.NUMBERS));
    };
  }

  private static Object narrowed(String kind, long number) {
    return switch (kind) {
      case "INT8" -> Byte.valueOf((byte) number);
      case "INT16" -> Short.valueOf((short) number);
      case "UINT16" -> Integer.valueOf((int) (number & 0xffff));
      case "INT32" -> Integer.valueOf((int) number);
      case "UINT32" -> Long.valueOf(number & 0xffff_ffffL);
      case "INT64" -> Long.valueOf(number);
      default -> throw new IllegalArgumentException("No values for fields of type " + kind);
    };
  }

  private static String describe(Object value) {
    if (value instanceof String text) {
      String start = text.substring(0, Math.min(30, text.length())).replaceAll("[^ -~]", "?");
      return "\"" + start + "\" (" + text.getBytes(UTF_8).length + " bytes)";
    }
    if (value instanceof ByteBuffer bytes) {
      return bytes.remaining() + " bytes";
    }
    return value instanceof MemoryRecords records
        ? "a batch of " + records.sizeInBytes() + " bytes"
        : value.toString();
  }
}
