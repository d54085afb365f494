package io.tidelog.schemas;

import static io.tidelog.schemas.Known.json;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.AnyProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DurationProto;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.EmptyProto;
import com.google.protobuf.FieldMaskProto;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.StructProto;
import com.google.protobuf.TimestampProto;
import com.google.protobuf.util.JsonFormat;
import com.networknt.schema.InputFormat;
import com.networknt.schema.SchemaLocation;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import io.tidelog.schemas.format.JsonValue;
import io.tidelog.schemas.format.Schema;
import io.tidelog.schemas.format.SchemaException;
import io.tidelog.testkit.Property;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.apache.avro.Conversions;
import org.apache.avro.data.TimeConversions;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.EncoderFactory;
import org.junit.jupiter.api.Test;

/** What is encoded is what the format's own reader accepts, with the same meaning. */
class OwnReadersTest {
  private static final GenericData AVRO = new GenericData();

  static {
    List.of(
            new Conversions.UUIDConversion(),
            new Conversions.DecimalConversion(),
            new Conversions.BigDecimalConversion(),
            new TimeConversions.DateConversion(),
            new TimeConversions.TimeMillisConversion(),
            new TimeConversions.TimeMicrosConversion(),
            new TimeConversions.TimestampMillisConversion(),
            new TimeConversions.TimestampMicrosConversion())
        .forEach(AVRO::addLogicalTypeConversion);
  }

  private static final String DECIMAL =
      "{'type':'bytes','logicalType':'decimal','precision':12,'scale':2}";

  private static final String PROTO =
      """
      syntax = 'proto2';
      import 'google/protobuf/any.proto';
      import 'google/protobuf/duration.proto';
      import 'google/protobuf/empty.proto';
      import 'google/protobuf/field_mask.proto';
      import 'google/protobuf/struct.proto';
      import 'google/protobuf/timestamp.proto';
      message M {
        optional E e = 1;
        optional google.protobuf.Timestamp at = 2;
        optional google.protobuf.Duration took = 3;
        optional google.protobuf.FieldMask mask = 4;
        optional google.protobuf.Any any = 5;
        optional google.protobuf.NullValue none = 6;
        optional google.protobuf.Value value = 7;
        map<int32, uint64> counts = 8;
        optional sint32 number = 9;
      }
      enum E { A = 1; B = 2; }\
      """;

  private static <T> T oneOf(RandomGenerator random, List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  /** Of any magnitude. */
  private static long number(RandomGenerator random) {
    return random.nextLong() >> random.nextInt(64);
  }

  private static String quoted(Object text) {
    return "'" + text + "'";
  }

  private static Schema parse(Schema.Type type, String text) throws SchemaException {
    return Schema.parse(type, json(text), Map.of(), _ -> null);
  }

  /** Empty if the value is rejected. */
  private static Optional<byte[]> encode(Schema schema, String value) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try {
      schema
          .writer(false, null)
          .write(JsonValue.parseForEncoding(json(value).getBytes(UTF_8)), out);
      return Optional.of(out.toByteArray());
    } catch (SchemaException _) {
      return Optional.empty();
    }
  }

  private static Object readAvro(String type, byte[] bytes) throws IOException {
    var schema = new org.apache.avro.Schema.Parser().parse(json(type));
    return new GenericDatumReader<>(schema, schema, AVRO)
        .read(null, DecoderFactory.get().binaryDecoder(bytes, null));
  }

  /**
   * @param meaning what Avro must read; null if the value has none
   */
  private record AvroCase(String type, String value, Object meaning) {
    static AvroCase of(String type, String logicalType, Object value, Object meaning) {
      return new AvroCase(
          "{'type':'%s','logicalType':'%s'}".formatted(type, logicalType),
          value.toString(),
          meaning);
    }

    static AvroCase random(RandomGenerator random) {
      long n = number(random);
      UUID uuid = new UUID(random.nextLong(), n);
      Instant time = Instant.ofEpochMilli(n >> 10);
      BigDecimal amount = BigDecimal.valueOf(n, 2);
      return switch (random.nextInt(9)) {
        case 0 -> of("string", "uuid", quoted(uuid), uuid);
        case 1 ->
            of("string", "uuid", quoted(uuid.toString().substring(1 + random.nextInt(35))), null);
        case 2 ->
            of(
                "int",
                "time-millis",
                n,
                n >= 0 && n < 86_400_000 ? LocalTime.ofNanoOfDay(n * 1_000_000) : null);
        case 3 ->
            of(
                "long",
                "time-micros",
                n,
                n >= 0 && n < 86_400_000_000L ? LocalTime.ofNanoOfDay(n * 1000) : null);
        case 4 -> of("int", "date", quoted(dayOf((int) n)), dayOf((int) n));
        case 5 ->
            of(
                "long",
                oneOf(random, List.of("timestamp-millis", "timestamp-micros")),
                quoted(time),
                time);
        case 6 ->
            new AvroCase(DECIMAL, amount.toString(), amount.precision() <= 12 ? amount : null);
        case 7 -> of("bytes", "big-decimal", "'AgkE'", new BigDecimal("0.09"));
        default ->
            of("bytes", "big-decimal", oneOf(random, List.of("''", "'1250'", "'Agk='")), null);
      };
    }
  }

  @Test
  void avro_reads_each_encoded_value_with_its_meaning() {
    Property.<AvroCase>named("Avro reads what was meant")
        .runs(25)
        .operations(60, AvroCase::random)
        .holds(cases -> {
          for (AvroCase one : cases) {
            Optional<byte[]> bytes = encode(parse(Schema.Type.AVRO, one.type), one.value);
            assertThat(bytes.isPresent()).isEqualTo(one.meaning != null);
            if (bytes.isPresent()) {
              assertThat(readAvro(one.type, bytes.get())).isEqualTo(one.meaning);
            }
          }
        });
  }

  @Test
  void bytes_in_avros_own_json_are_rejected_or_kept() {
    Property.<String>named("Avro's own JSON keeps its meaning")
        .runs(25)
        .operations(10, random -> Long.toString(Math.abs(number(random) >> 50)))
        .holds(texts -> {
          for (String text : texts) {
            for (String branch : List.of(DECIMAL, "'bytes'")) {
              String type = "['null'," + branch + "]";
              var schema = new org.apache.avro.Schema.Parser().parse(json(type));
              ByteBuffer bytes = ByteBuffer.wrap(text.getBytes(UTF_8));
              ByteArrayOutputStream own = new ByteArrayOutputStream();
              var encoder = EncoderFactory.get().jsonEncoder(schema, own);
              new GenericDatumWriter<>(schema).write(bytes, encoder);
              encoder.flush();
              encode(parse(Schema.Type.AVRO, type), own.toString(UTF_8))
                  .ifPresent(stored -> assertThat(stored).endsWith(text.getBytes(UTF_8)));
            }
          }
        });
  }

  private static String protobufField(RandomGenerator random) {
    long n = number(random);
    return switch (random.nextInt(9)) {
      case 0 -> "'e':" + oneOf(random, List.of("0", "1", "2", "7", "'B'", "'C'", "null"));
      case 1 ->
          "'at':"
              + quoted(
                  Instant.ofEpochSecond(
                      Math.max(n >> 22, -62_135_596_801L), random.nextInt(1000) * 1000L));
      case 2 -> "'took':" + quoted(BigDecimal.valueOf(n, random.nextInt(10)).toPlainString() + "s");
      case 3 -> "'mask':" + oneOf(random, List.of("''", "'a'", "'name,homeAddress.zipCode'"));
      case 4 ->
          "'any':{'@type':'%s'%s}"
              .formatted(oneOf(random, List.of("x/M", "M", "x/google.protobuf.Empty")), "");
      case 5 -> oneOf(random, List.of("'none':null", "'value':null", "'value':[1,{'a':'b'}]"));
      case 6 -> "'counts':{'1':'%d','%s':1}".formatted(n, oneOf(random, List.of("2", "-1")));
      case 7 -> "'number':" + n;
      default ->
          "'%s':{'seconds':%d,'nanos':%d}"
              .formatted(oneOf(random, List.of("at", "took")), n, (int) number(random));
    };
  }

  @Test
  void protobuf_reads_each_encoded_value_as_it_reads_the_json() throws Exception {
    Schema schema = parse(Schema.Type.PROTOBUF, PROTO);
    FileDescriptor[] imports = {
      AnyProto.getDescriptor(), DurationProto.getDescriptor(), EmptyProto.getDescriptor(),
      FieldMaskProto.getDescriptor(), StructProto.getDescriptor(), TimestampProto.getDescriptor()
    };
    Descriptor type =
        FileDescriptor.buildFrom(
                FileDescriptorProto.parseFrom(Base64.getDecoder().decode(schema.serialized())),
                imports)
            .findMessageTypeByName("M");
    var types = JsonFormat.TypeRegistry.newBuilder().add(type).build();
    Property.<String>named("Protobuf reads what its own JSON parser reads")
        .runs(25)
        .operations(100, OwnReadersTest::protobufField)
        .holds(fields -> {
          for (String field : fields) {
            Optional<byte[]> bytes = encode(schema, "{" + field + "}");
            DynamicMessage.Builder own = DynamicMessage.newBuilder(type);
            if (bytes.isPresent()) {
              DynamicMessage stored = DynamicMessage.parseFrom(type, bytes.get());
              assertThat(stored.getUnknownFields().asMap()).isEmpty();
              // The printer throws for a time outside its range.
              String printed = JsonFormat.printer().usingTypeRegistry(types).print(stored);
              String meant = field.contains("seconds") ? printed : json("{" + field + "}");
              JsonFormat.parser().usingTypeRegistry(types).merge(meant, own);
              assertThat(stored).isEqualTo(own.build());
            } else {
              assertThat(parses(JsonFormat.parser().usingTypeRegistry(types), field, own))
                  .isFalse();
            }
          }
        });
  }

  private static boolean parses(
      JsonFormat.Parser parser, String field, DynamicMessage.Builder into) {
    try {
      parser.merge(json("{" + field + "}"), into);
      return true;
    } catch (InvalidProtocolBufferException _) {
      return false;
    }
  }

  /** A schema with two references, which name their rules by pointer, by anchor or not at all. */
  private record JsonCase(String root, String first, String second, List<String> values) {
    private static final String DRAFT = "'$schema':'https://json-schema.org/draft/2020-12/schema',";
    private static final List<String> RULES =
        List.of(
            "'type':'number'",
            "'maximum':5",
            "'pattern':'^(?!0[0-9])[0-9]+$'",
            "'pattern':'^[\\\\u0030-\\\\u0039]$'",
            "'pattern':'(.)\\\\1'",
            "'pattern':'(?<!a)b'",
            "'pattern':'^(?=.*[a-z])(?=.*\\\\d).{2,}$'",
            "'enum':[7,'ab']");

    static JsonCase random(RandomGenerator random) {
      Function<String, String> document =
          id ->
              "{%s%s'$ref':'#/$defs/r','$defs':{'r':{'$anchor':'r',%s}}}"
                  .formatted(DRAFT, id, oneOf(random, RULES));
      List<String> fragments = List.of("", "#", "#/$defs/r", "#r");
      List<String> ids = List.of("", "'$id':'https://example.org/a.json',", "'$id':'s/a.json',");
      return new JsonCase(
          "{%s%s'%s':[{'$ref':'a.json%s'},{'not':{'$ref':'b.json%s'}}]}"
              .formatted(
                  DRAFT,
                  oneOf(random, List.of("", "'$id':'https://example.org/root.json',")),
                  oneOf(random, List.of("allOf", "anyOf", "oneOf")),
                  oneOf(random, fragments),
                  oneOf(random, fragments)),
          document.apply(oneOf(random, ids)),
          document.apply(oneOf(random, ids)),
          List.of("1", "7", "'1'", "'01'", "'11'", "'ab'", "'b1'"));
    }
  }

  @Test
  void a_json_value_is_encoded_if_and_only_if_the_validator_alone_accepts_it() {
    Property.<JsonCase>named("the validator agrees")
        .runs(25)
        .operations(12, JsonCase::random)
        .holds(cases -> {
          for (JsonCase one : cases) {
            Map<String, String> references =
                Map.of("a.json", json(one.first), "b.json", json(one.second));
            Schema schema = Schema.parse(Schema.Type.JSON, json(one.root), references, _ -> null);
            // Without the ids, which change no rule here, the validator finds each by its name.
            Function<String, String> plain =
                text -> json(text.replaceFirst("'\\$id':'[^']*',", ""));
            Map<String, String> documents =
                Map.of(
                    "mem://x/root.json",
                    plain.apply(one.root),
                    "mem://x/a.json",
                    plain.apply(one.first),
                    "mem://x/b.json",
                    plain.apply(one.second));
            var own =
                SchemaRegistry.withDefaultDialect(
                        SpecificationVersion.DRAFT_2020_12, builder -> builder.schemas(documents))
                    .getSchema(SchemaLocation.of("mem://x/root.json"));
            for (String value : one.values) {
              assertThat(encode(schema, value).isPresent())
                  .as(value)
                  .isEqualTo(own.validate(json(value), InputFormat.JSON).isEmpty());
            }
          }
        });
  }

  private static LocalDate dayOf(int epochDay) {
    return LocalDate.ofEpochDay(epochDay);
  }
}
