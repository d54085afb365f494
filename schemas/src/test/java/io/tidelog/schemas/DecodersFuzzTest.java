package io.tidelog.schemas;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidelog.schemas.format.SchemaException;
import io.tidelog.testkit.fuzz.FuzzTarget;
import io.tidelog.testkit.fuzz.KnownInputs;
import io.tidelog.testkit.fuzz.MemoryBound;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/**
 * Any bytes are decoded to one line of JSON or rejected with a reason, in bounded memory. The first
 * byte of an input selects the schema; one choice reads the rest as a schema, and one as a filter.
 */
class DecodersFuzzTest implements FuzzTarget {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final MemoryBound MEMORY = MemoryBound.of(64 << 20, 64 << 10);
  private static final Filter FILTER = Filter.parse("value..a contains x or value[0] > 1");

  private static final List<String> SCHEMAS =
      List.of(
          AvroTest.ORDER,
          """
          {'type':'map','values':['null','boolean','float','double','bytes',
            {'type':'array','items':'null'},{'type':'long','logicalType':'timestamp-millis'},
            {'type':'int','logicalType':'time-millis'},
            {'type':'fixed','name':'D','size':2,'logicalType':'decimal','precision':4}]}\
          """,
          ProtobufTest.NODE,
          ProtobufTest.STANDARD,
          """
          {'properties':{'a':{'items':{'$ref':'#'}},'n':{'type':'integer','multipleOf':2},
            's':{'pattern':'^a+$'}}}\
          """);

  private static final List<String> VALUES =
      List.of(
          "{'id':1,'note':'é','next':{'id':2}}",
          "{'a':true,'b':{'float':1},'c':[null],'d':{'long':5},'e':{'D':7},'f':{'bytes':'AA=='},'g':{'int':1}}",
          "{'numbers':[1,-1],'pair':{'a':1},'counts':{'a':1},'next_node':{'text':'x'}}",
          "{'any':[{'@type':'x/M','took':'1s'}],'value':{'a':[1]},'at':'2024-05-31T12:00:00Z','big':1}",
          "{'a':[{'n':2},{'s':'aa'}]}");

  private final Schemas schemas;

  DecodersFuzzTest() {
    Known known = new Known();
    SCHEMAS.forEach(known::add);
    schemas = known.schemas();
  }

  @Test
  void every_known_input_is_decoded_or_rejected() throws Exception {
    KnownInputs.replay(this);
  }

  @Test
  void so_are_random_changes_of_the_seeds() throws Exception {
    Random random = new Random(1);
    List<byte[]> seeds = seeds();
    for (int run = 0; run < Integer.getInteger("tidelog.runs", 2000); run++) {
      byte[] input = seeds.get(run % seeds.size()).clone();
      for (int changes = random.nextInt(3); changes >= 0; changes--) {
        input[1 + random.nextInt(input.length - 1)] ^= (byte) (1 << random.nextInt(8));
      }
      check(input);
    }
  }

  @Override
  public List<byte[]> seeds() throws SchemaException {
    List<byte[]> seeds = new ArrayList<>();
    for (int i = 0; i < SCHEMAS.size(); i++) {
      byte[] bytes = schemas.encoder(i + 1, null).encode(Known.json(VALUES.get(i)).getBytes(UTF_8));
      seeds.add(
          ByteBuffer.allocate(bytes.length - 4)
              .put((byte) i)
              .put(bytes, 5, bytes.length - 5)
              .array());
      seeds.add(((char) SCHEMAS.size() + SCHEMAS.get(i)).getBytes(UTF_8));
    }
    seeds.add(
        ((char) (SCHEMAS.size() + 1) + "not (value.a[*]..b >= \"c\" or key = 1)").getBytes(UTF_8));
    return seeds;
  }

  @Override
  public void check(byte[] input) throws Exception {
    if (input.length == 0) {
      return;
    }
    int choice = Math.floorMod(input[0], SCHEMAS.size() + 2);
    String text = new String(input, 1, input.length - 1, UTF_8);
    if (choice < SCHEMAS.size()) {
      ByteBuffer bytes = ByteBuffer.allocate(input.length + 4).putInt(1, choice + 1);
      check(schemas, bytes.put(5, input, 1, input.length - 1));
    } else if (choice == SCHEMAS.size()) {
      check(Known.only(text), Known.bytes("0000000001 00 0a02 0801"));
    } else {
      try {
        Filter.parse(text).matches(FilterTest.Input.of("1", Known.json(VALUES.get(4))));
      } catch (IllegalArgumentException e) {
        assertThat(e).hasMessageContaining("filter");
      }
    }
  }

  private static void check(Schemas schemas, ByteBuffer bytes) throws Exception {
    Decoded[] result = new Decoded[1];
    MEMORY.check(bytes.remaining(), () -> result[0] = schemas.locate(bytes, null));
    Decoded decoded = result[0];
    assertThat(decoded.json() == null).isNotEqualTo(decoded.error() == null);
    if (decoded.json() != null) {
      String json = new String(decoded.json(), UTF_8);
      assertThat(JSON.readTree(json).isMissingNode()).isFalse();
      assertThat(json).doesNotContain("\n");
      FILTER.matches(FilterTest.Input.of("", json));
      assertThat(decoded.fields())
          .allMatch(at -> 5 <= at.start() && at.start() <= at.end() && at.end() <= bytes.limit());
    }
  }
}
