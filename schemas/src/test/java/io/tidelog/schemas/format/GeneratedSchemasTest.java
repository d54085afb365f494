package io.tidelog.schemas.format;

import static io.tidelog.schemas.format.Lookups.finds;
import static io.tidelog.schemas.format.Lookups.parse;
import static io.tidelog.schemas.format.Lookups.stored;
import static io.tidelog.schemas.format.Schema.Type.AVRO;
import static io.tidelog.schemas.format.Schema.Type.JSON;
import static io.tidelog.schemas.format.Schema.Type.PROTOBUF;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import io.tidelog.schemas.format.Schema.Key;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Each case is named after its seed. {@code -Dtidelog.schemas.seeds=N} runs more seeds. */
class GeneratedSchemasTest {
  private static final List<Boolean> BOTH = List.of(false, true);

  static LongStream seeds() {
    return LongStream.range(0, Long.getLong("tidelog.schemas.seeds", 20));
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void printing_and_normalizing_twice_changes_nothing(long seed) throws Exception {
    GeneratedProto proto = new GeneratedProto(seed);
    for (Schema schema :
        List.of(
            parse(PROTOBUF, proto.text()),
            parse(PROTOBUF, proto.descriptor()),
            parse(AVRO, new Shuffled(seed, 0).avroRecord(0)),
            parse(JSON, new Shuffled(seed, 0).json(0)))) {
      for (boolean isNormalized : BOTH) {
        Schema once = stored(schema, isNormalized);
        assertThat(once.canonical(isNormalized)).isEqualTo(once.text());
        assertThat(once.canonical(true)).isEqualTo(schema.canonical(true));
      }
    }
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void a_text_its_descriptor_and_its_printed_form_find_one_version_unless_indexes_shift(long seed)
      throws Exception {
    GeneratedProto proto = new GeneratedProto(seed);
    Schema text = parse(PROTOBUF, proto.text());
    boolean keepsIndexes = proto.indexes(true).equals(proto.indexes(false));
    for (boolean isNormalized : BOTH) {
      Schema version = stored(text, isNormalized);
      assertThat(finds(stored(text, false), isNormalized, version)).isTrue();
      assertThat(finds(parse(PROTOBUF, version.serialized()), isNormalized, version)).isTrue();
      assertThat(finds(parse(PROTOBUF, proto.descriptor()), isNormalized, version))
          .as(proto.text())
          .isEqualTo(isNormalized || keepsIndexes);
    }
  }

  @Test
  void some_seeds_have_a_message_after_a_map_and_some_do_not() {
    assertThat(
            seeds()
                .mapToObj(GeneratedProto::new)
                .map(proto -> proto.indexes(true).equals(proto.indexes(false))))
        .contains(true, false);
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void the_indexes_of_a_client_name_the_same_message_in_the_served_schema(long seed)
      throws Exception {
    GeneratedProto proto = new GeneratedProto(seed);
    Schema descriptor = parse(PROTOBUF, proto.descriptor());
    assertIndexes(descriptor.canonical(false), proto.indexes(true));
    assertIndexes(descriptor.normalizedInPlace(), proto.indexes(true));
    assertIndexes(stored(descriptor, false).normalizedInPlace(), proto.indexes(true));
    assertIndexes(parse(PROTOBUF, proto.text()).normalizedInPlace(), proto.indexes(false));
    assertIndexes(descriptor.key(Key.PRINTED_0_4), proto.indexes(true));
    assertIndexes(descriptor.key(Key.NORMALIZED_0_4), proto.indexes(true));
    assertIndexes(parse(PROTOBUF, proto.text()).canonical(false), proto.indexes(false));
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void a_shift_by_folding_is_reported_and_no_key_hides_it(long seed) throws Exception {
    GeneratedProto proto = new GeneratedProto(seed);
    Schema descriptor = parse(PROTOBUF, proto.descriptor());
    Schema folded = stored(descriptor, true);
    assertIndexes(folded.text(), proto.indexes(false));
    if (proto.indexes(true).equals(proto.indexes(false))) {
      assertThat(descriptor.shiftedMessage()).isEmpty();
      assertThat(descriptor.normalizedInPlace()).isEqualTo(folded.text());
    } else {
      String name = descriptor.shiftedMessage().orElseThrow();
      assertThat(proto.indexes(true).get(name)).isNotEqualTo(proto.indexes(false).get(name));
      for (Key key : Key.values()) {
        assertThat(descriptor.key(key)).isNotEqualTo(folded.key(key));
      }
    }
  }

  private static void assertIndexes(String served, Map<String, List<Integer>> expected)
      throws SchemaException {
    FileDescriptorProto file = ProtoText.parse("served", served);
    expected.forEach((name, indexes) -> {
      StringBuilder found = new StringBuilder(file.getPackage());
      List<DescriptorProto> level = file.getMessageTypeList();
      for (int index : indexes) {
        found.append('.').append(level.get(index).getName());
        level = level.get(index).getNestedTypeList();
      }
      assertThat(found.toString()).as(served).isEqualTo(name);
    });
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void the_order_of_keys_matters_neither_in_avro_nor_in_normalized_json(long seed)
      throws Exception {
    Shuffled first = new Shuffled(seed, 1);
    Shuffled second = new Shuffled(seed, 2);
    assertThat(finds(parse(AVRO, first.avroRecord(0)), false, parse(AVRO, second.avroRecord(0))))
        .isTrue();
    assertThat(finds(parse(JSON, first.json(0)), true, parse(JSON, second.json(0)))).isTrue();
  }

  /** Generates schemas whose content depends on one seed, and whose order of keys on another. */
  private static final class Shuffled {
    private final Random content;
    private final Random order;
    private int records;

    Shuffled(long contentSeed, long orderSeed) {
      content = new Random(contentSeed);
      order = new Random(orderSeed);
    }

    String avroRecord(int depth) {
      String name =
          "'name':'" + List.of("", "a.", "b.").get(content.nextInt(3)) + "R" + records++ + "'";
      List<String> fields =
          IntStream.rangeClosed(0, content.nextInt(3))
              .mapToObj(i ->
                  object(
                      "'name':'f" + i + "'",
                      avroFieldType(depth + 1),
                      aliases(),
                      "'z':1e30",
                      "'b':" + json(2)))
              .toList();
      return object("'type':'record'", name, "'fields':" + fields, aliases(), "'y':1", "'x':'é'");
    }

    private String avroFieldType(int depth) {
      return "'type':"
          + switch (content.nextInt(depth < 3 ? 5 : 3)) {
            case 0 -> "['double','null'],'default':1";
            case 1 ->
                object(
                    "'type':'bytes'",
                    "'logicalType':'decimal'",
                    "'precision':9",
                    "'scale':2",
                    "'a':0");
            case 2 -> "{'type':'map','values':'float'},'default':" + object("'k':1", "'j':0.10");
            case 3 -> object("'type':'array'", "'items':" + avroRecord(depth), "'q':1", "'p':null");
            default -> "['null'," + avroRecord(depth) + "]";
          };
    }

    String json(int depth) {
      return switch (content.nextInt(depth < 3 ? 3 : 1)) {
        case 0 -> object("'enum':['b','a']", "'minimum':0.010", "'maximum':1e6");
        case 1 -> object("'anyOf':" + List.of(json(depth + 1), json(depth + 1)), "'title':'é'");
        default -> object("'properties':" + object("'b':" + json(depth + 1), "'a':true"));
      };
    }

    private String aliases() {
      return order.nextBoolean() ? "'aliases':['u','v']" : "'aliases':['v','u']";
    }

    private String object(String... members) {
      List<String> shuffled = new ArrayList<>(List.of(members));
      Collections.shuffle(shuffled, order);
      return "{" + String.join(", ", shuffled) + "}";
    }
  }
}
