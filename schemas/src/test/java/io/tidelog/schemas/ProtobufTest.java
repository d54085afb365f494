package io.tidelog.schemas;

import static io.tidelog.schemas.Known.decode;
import static io.tidelog.schemas.Known.encode;
import static io.tidelog.schemas.Known.json;
import static io.tidelog.schemas.Known.only;
import static io.tidelog.schemas.Known.roundTrip;
import static io.tidelog.schemas.Known.text;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.schemas.format.SchemaException;
import java.io.InputStream;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProtobufTest {
  static final String NODE =
      """
      syntax = 'proto3';
      package t;
      message Node {
        repeated int32 numbers = 1;
        oneof kind { string text = 2; Pair pair = 3; }
        optional Node next_node = 4;
        map<string, int32> counts = 5;
        message Pair { optional int32 a = 1; optional int32 b = 2; }
      }
      message Other { enum E { ZERO = 0; } message Inner { E e = 1; } }\
      """;

  static final String STANDARD =
      """
      syntax = 'proto3';
      import 'confluent/meta.proto';
      import 'google/protobuf/any.proto';
      import 'google/protobuf/duration.proto';
      import 'google/protobuf/struct.proto';
      import 'google/protobuf/timestamp.proto';
      import 'google/protobuf/wrappers.proto';
      import 'google/type/money.proto';
      message M {
        repeated google.protobuf.Any any = 1 [(confluent.field_meta) = { doc: 'x' }];
        google.protobuf.Value value = 2;
        google.protobuf.Timestamp at = 3;
        google.protobuf.Duration took = 4;
        google.protobuf.UInt64Value big = 5;
        google.type.Money price = 6;
      }\
      """;

  private static final Schemas SCHEMAS = only(NODE);

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          00                                  | {'numbers':[],'counts':{}}
          00 0801 0a020203 0804               | {'numbers':[1,2,3,4],'counts':{}}
          00 120161 1a020801 1a021002         | {'numbers':[],'pair':{'a':1,'b':2},'counts':{}}
          00 2a050a01611001 2a030a0161 2a00   | {'numbers':[],'counts':{'a':0,'':0}}
          00 7801                             | {'numbers':[],'counts':{},'#unknown':'eAE='}
          040000 0800                         | {'a':0}
          040200 0807                         | {'e':7}
          020100                              | {'e':'ZERO'}
          020000 0801                         | {'a':1}
          040002 1001                         | {'b':1}
          """)
  void fields_merge_and_indexes_select_a_message_as_in_the_clients(String hex, String expected) {
    assertThat(text(decode(SCHEMAS, hex))).isEqualTo(json(expected));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          0208           | no message with the indexes [4]
          00 1001        | the field text has the wire type 0 at byte 6
          00 22ffffffff07 | expected 2147483647 bytes but found 0
          00 22031201ff  | a string is not UTF-8 at byte 10, in next_node.text
          """)
  void decoding_says_where_the_bytes_do_not_fit(String hex, String message) {
    assertThat(decode(SCHEMAS, hex).error()).contains(message);
  }

  @Test
  void encoding_takes_both_spellings_keeps_unknown_fields_and_writes_indexes() throws Exception {
    assertThat(encode(SCHEMAS, "{'nextNode':{'next_node':{}},'text':null,'#unknown':'eAE='}"))
        .asHexString()
        .isEqualTo("000000000100220222007801");
    assertThat(SCHEMAS.encoder(1, "Other.Inner").encode("{}".getBytes(UTF_8)))
        .asHexString()
        .isEqualTo("0000000001040200");
    assertThatThrownBy(() -> SCHEMAS.encoder(1, "Nod"))
        .hasMessage(
            "the schema has no message Nod, only t.Node, t.Node.Pair, t.Other, t.Other.Inner");
    assertThatThrownBy(() -> encode(SCHEMAS, "{'text':'a','pair':{}}"))
        .hasMessage("pair is a second field of the oneof kind");
    assertThatThrownBy(
            () -> encode(only("message M { optional int32 a_b = 1; }"), "{'a_b':1,'aB':2}"))
        .hasMessage("aB repeats the field a_b");
  }

  @Test
  void the_standard_types_need_no_reference() throws SchemaException {
    String value =
        "{'any':[{'@type':'x/google.protobuf.Duration','value':'1s'},{'@type':'x/M','any':[]},"
            + "{'type_url':'x/Unknown','value':'AQ=='}],'value':{'a':[null,true,1.5]},"
            + "'at':'1969-12-31T23:59:59.500Z','took':'-0.25s','big':'18446744073709551615',"
            + "'price':{'currency_code':'EUR','units':'3','nanos':0}}";
    assertThat(roundTrip(only(STANDARD), value)).isEqualTo(json(value));
  }

  @Test
  void every_standard_import_is_valid() throws Exception {
    try (InputStream in = getClass().getResourceAsStream("format/standard-imports.txt")) {
      String imports =
          new String(in.readAllBytes(), UTF_8)
              .lines()
              .filter(line -> line.startsWith("= "))
              .map(line -> "import '" + line.substring(2) + "';\n")
              .collect(Collectors.joining());
      String schema = imports + "message M { required google.type.Month month = 1; }";
      assertThat(text(decode(only(schema), "00 080c"))).isEqualTo(json("{'month':'DECEMBER'}"));
      assertThat(decode(only(schema), "00").error()).contains("required field month is missing");
    }
  }

  @Test
  void options_extensions_and_services_do_not_get_in_the_way() throws SchemaException {
    String schema =
        """
        syntax = 'proto2';
        option java_package = 'x';
        message M {
          option (rule) = { limits: [1, 2], inner { a: B } };
          reserved 5, 'old';
          extensions 100 to max;
          repeated int32 packed = 1 [packed = true];
          repeated int32 loose = 2;
          optional string some_text = 3 [default = 'a', json_name = 'other', deprecated = true];
          optional group G = 4 { optional int32 n = 1; }
        }
        extend M { optional int32 more = 100; }
        service S { rpc Call (stream M) returns (M) { option (http).get = '/'; } }\
        """;
    assertThat(encode(only(schema), "{'packed':[1,2],'loose':[1,2],'other':''}"))
        .asHexString()
        .isEqualTo("0000000001000A020102100110021A00");
  }

  @Test
  void an_invalid_schema_is_a_reason() {
    assertThat(decode(only("import 'a/b.proto'; message M { optional B b = 1; }"), "00").error())
        .contains(
            "Protobuf schema is invalid", "\"B\" is not defined", "Missing imports: a/b.proto");
    assertThat(decode(only("message M {".repeat(9_000)), "00").error())
        .contains("nested too deeply");
  }

  @Test
  void an_edition_has_explicit_presence_and_packs_numbers() throws SchemaException {
    Schemas schemas =
        only("edition = '2023'; message M { int32 a = 1; repeated int32 b = 2; int32 c = 3; }");

    assertThat(encode(schemas, "{'a':0,'b':[1,2]}")).endsWith(8, 0, 18, 2, 1, 2);
    assertThat(roundTrip(schemas, "{'a':0,'b':[1,2]}")).isEqualTo(json("{'a':0,'b':[1,2]}"));
  }

  @Test
  void field_masks_and_extensions_have_the_forms_of_protobufs_json() throws SchemaException {
    Schemas schemas =
        only(
            """
            import 'google/protobuf/field_mask.proto';
            package t;
            message M { optional google.protobuf.FieldMask mask = 1; extensions 100 to 199; }
            message N { extend M { repeated M others = 101; } }
            extend M { optional int32 weight = 100; }\
            """);
    assertThat(
            roundTrip(schemas, "{'mask':'a,homeAddress.zip','[t.weight]':2,'[t.N.others]':[{}]}"))
        .isEqualTo(
            json("{'mask':{'paths':['a','home_address.zip']},'[t.weight]':2,'[t.N.others]':[{}]}"));
  }

  @Test
  void a_schema_whose_extension_does_not_link_still_opens() {
    assertThat(text(decode(only("message M {} extend M { optional Gone g = 15; }"), "00 7801")))
        .isEqualTo(json("{'#unknown':'eAE='}"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          message M { optional string s = 1; }                  | {'#unknown':'CgH/'} | has the field s
          message M { required group G = 1 {} }                 | {}       | groups are not supported
          message M { optional group G = 1 {} }                 | {'g':{}} | groups are not supported
          edition = '2024'; import option 'a.proto';            | {}       | import option is not supported
          edition = '2099';                                     | {}       | edition 2099 is not supported
          """)
  void encoding_rejects_what_it_cannot_check(String schema, String value, String message) {
    assertThatThrownBy(() -> encode(only(schema), value)).hasMessageContaining(message);
  }
}
