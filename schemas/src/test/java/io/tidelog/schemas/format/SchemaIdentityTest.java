package io.tidelog.schemas.format;

import static io.tidelog.schemas.format.Lookups.finds;
import static io.tidelog.schemas.format.Lookups.parse;
import static io.tidelog.schemas.format.Lookups.stored;
import static io.tidelog.schemas.format.Schema.Type.AVRO;
import static io.tidelog.schemas.format.Schema.Type.JSON;
import static io.tidelog.schemas.format.Schema.Type.PROTOBUF;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.schemas.format.Schema.Key;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SchemaIdentityTest {
  private static Schema proto(String body, String... references) throws SchemaException {
    return parse(PROTOBUF, "syntax = 'proto3'; " + body, references);
  }

  private static String avroRecord(String name, String fields) {
    return "{'type':'record','name':'" + name + "','fields':[" + fields + "]}";
  }

  private static String repeated(int count, String pattern, String separator) {
    return IntStream.rangeClosed(1, count)
        .mapToObj(i -> pattern.replace("#", Integer.toString(i)))
        .collect(Collectors.joining(separator));
  }

  @Test
  void a_field_after_a_oneof_prints_before_it_except_in_the_text_of_release_04() throws Exception {
    Schema after = proto("message M { oneof o { int32 a = 1; } int32 b = 2; }");
    Schema before = proto("message M { int32 b = 2; oneof o { int32 a = 1; } }");
    assertThat(after.canonical(false)).isEqualTo(before.canonical(false));
    assertThat(after.key(Key.PRINTED_0_4))
        .isNotEqualTo(before.key(Key.PRINTED_0_4))
        .isEqualTo(
            """
            syntax = "proto3";

            message M {
              oneof o {
                int32 a = 1;
              }
              int32 b = 2;
            }
            """);
  }

  @Test
  void a_text_in_confluents_layout_keeps_every_space() throws Exception {
    String text =
        """
        syntax = "proto3";
        package copy;

        message M {
          reserved 5, 2;

          message N {
            string b = 1 [
              (own).a = 2.0,
              json_name = "b"
            ];
         \s
            message O {}
          }
        }
        """;
    assertThat(parse(PROTOBUF, text).canonical(false)).isEqualTo(text);
  }

  @Test
  void normalizing_merges_options_and_keeps_the_order_of_repeated_values() throws Exception {
    Schema schema =
        proto(
            "option (t) = 'b'; option (o).r.n = 0x10; option (o).r.n = 2.0; option (t) = 'a'; option (o).(x) = {k: [010]};");
    assertThat(schema.canonical(true))
        .isEqualToIgnoringWhitespace(
            """
            syntax = "proto3";
            option (o) = { [x]: {k: 8}, r: {n: [16, 2]} };
            option (t) = "b";
            option (t) = "a";
            """);
  }

  @Test
  void sorting_an_enum_does_not_hide_or_change_its_default() throws Exception {
    Schema closed = parse(PROTOBUF, "enum E { B = 2; A = 1; }");
    assertThat(finds(closed, false, stored(closed, true))).isFalse();
    Schema open = proto("enum E { Z = 0; N = -1; }");
    assertThat(stored(open, true).serialized()).isEqualTo(open.serialized());
  }

  @Test
  void a_comment_ends_at_a_carriage_return() throws Exception {
    assertThat(proto("// why\rmessage M {}\r").canonical(false)).contains("message M {}");
  }

  @Test
  void a_reference_need_not_be_named_after_its_import() throws Exception {
    proto(
            "import 'b.proto'; message M { B b = 1; }",
            "first",
            "message A {}",
            "second",
            "import 'a.proto'; message B { optional A a = 1; }")
        .requireComplete();
    Schema lacking = proto("import 'a.proto'; import 'b.proto';", "a.proto", "message A {}");
    assertThatThrownBy(lacking::requireComplete).hasMessageContaining("the import b.proto");
  }

  @Test
  void avro_that_is_written_out_finds_the_version_with_references() throws Exception {
    String customer = avroRecord("Customer", "{'name':'a','type':'int'}");
    String order = avroRecord("Order", "{'name':'by','type':'Customer'}");
    Schema sent = parse(AVRO, order.replace("'Customer'", customer));
    assertThat(finds(sent, false, parse(AVRO, order, "c", customer))).isTrue();
    assertThat(finds(sent, false, parse(AVRO, order, "c", customer.replace("int", "long"))))
        .isFalse();
  }

  @Test
  void normalized_avro_has_its_logical_type_first_and_fractions_in_doubles() throws Exception {
    String sent =
        "{'name':'d','type':'double','default':1},{'name':'t','type':{'a':1,'logicalType':'date','type':'int'}}";
    assertThat(parse(AVRO, avroRecord("R", sent)).canonical(true).replace('"', '\''))
        .contains("'default':1.0}", "{'type':'int','logicalType':'date','a':1}");
  }

  @Test
  void a_stored_schema_is_found_although_a_new_one_would_be_rejected() throws Exception {
    Map<String, Schema> byProblem =
        Map.of(
            "first-name", parse(AVRO, avroRecord("R", "{'name':'first-name','type':'int'}")),
            "in progress", parse(AVRO, "{'type':'enum','name':'E','symbols':['in progress']}"),
            "R.a is not a valid array",
                parse(
                    AVRO,
                    avroRecord(
                        "R",
                        "{'name':'a','type':{'type':'array','items':'int'},'default':[null]}")),
            "groups",
                parse(PROTOBUF, "message M { optional group G = 1 { optional int32 a = 2; } }"),
            "type is invalid", parse(JSON, "{'type':'strin'}"));
    for (Map.Entry<String, Schema> lax : byProblem.entrySet()) {
      assertThat(finds(lax.getValue(), true, lax.getValue())).isTrue();
      assertThatThrownBy(lax.getValue()::requireComplete).hasMessageContaining(lax.getKey());
    }
  }

  @Test
  void new_schemas_may_have_harmless_mistakes_lax_references_and_variants() throws Exception {
    parse(JSON, "{'$schema':'http://json-schema.org/draft-04/schema#','items':{'required':[]}}")
        .requireComplete();
    parse(JSON, "{'enum':['a','a'],'examples':'x'}").requireComplete();
    parse(AVRO, "['null','R']", "r", avroRecord("R", "{'name':'a','type':'int','default':null}"))
        .requireComplete();
    proto("import 'confluent/type/variant.proto'; message M { confluent.type.Variant v = 1; }")
        .requireComplete();
  }

  @Test
  void only_a_new_json_schema_has_a_limit_on_its_objects() throws SchemaException {
    int limit = Schema.MAX_CHARS / 20;
    parse(JSON, "{'examples':[{}%s]}".formatted(",{}".repeat(limit - 3))).requireComplete();

    Schema stored = parse(JSON, "{'examples':[{}%s]}".formatted(",{}".repeat(limit - 2)));
    assertThatThrownBy(stored::requireComplete).hasMessageContaining("more than %d objects", limit);
  }

  @Test
  void a_syntax_error_names_nothing_of_jackson() {
    for (String text :
        List.of("{'type':", "{'type':'int'", "{'a':[1}", "{'a':NaN}", "[".repeat(2000))) {
      assertThatThrownBy(() -> parse(AVRO, text))
          .message()
          .contains("it is not JSON: ")
          .doesNotContain("jackson", "Feature", "Source", "`");
    }
  }

  @Test
  void writing_out_references_grows_only_with_their_size() throws Exception {
    List<String> references = new ArrayList<>(List.of("R0", avroRecord("R0", "")));
    for (int i = 1; i <= 80; i++) {
      references.add("R" + i);
      references.add(
          avroRecord("R" + i, repeated(2, "{'name':'f#','type':'R" + (i - 1) + "'}", ",")));
    }
    String[] all = references.toArray(String[]::new);
    assertThat(parse(AVRO, "['R50']", all).key(Key.EQUIVALENT))
        .contains("R0")
        .hasSizeLessThan(10_000);
    assertThat(parse(AVRO, "['R80']", all).key(Key.EQUIVALENT)).isEqualTo("[\"R80\"]");
  }

  @Test
  void long_scopes_are_rejected_before_they_fill_the_heap() {
    String scope = "p".repeat(100_000);
    assertThatThrownBy(() ->
            proto("package " + scope + "; message M {" + repeated(500, "M f# = #;", "") + "}"))
        .hasMessageContaining("names are too long");
    assertThatThrownBy(() ->
            parse(
                AVRO,
                avroRecord(
                    scope + ".R",
                    repeated(
                        500, "{'name':'f#','type':{'type':'fixed','size':1,'name':'F#'}}", ","))))
        .hasMessageContaining("names are too long");
  }

  @Test
  void printing_nested_options_has_a_limit() throws Exception {
    Schema schema =
        proto(
            "option (a) = "
                + "{a:".repeat(90)
                + "'"
                + "x".repeat(400_000)
                + "'"
                + "}".repeat(90)
                + ";");
    assertThatThrownBy(() -> schema.key(Key.EQUIVALENT)).hasMessageContaining("to be printed");
  }

  @Test
  void checking_a_default_has_a_limit() throws Exception {
    String inner = avroRecord("B", "{'name':'f','type':['A','B']}");
    String value = "{'f':".repeat(40) + "0" + "}".repeat(40);
    Schema schema =
        parse(
            AVRO,
            avroRecord("A", "{'name':'f','type':['A'," + inner + "],'default':" + value + "}"));
    assertThatThrownBy(schema::requireComplete).hasMessageContaining("checking its defaults takes");
  }
}
