package io.tidelog.schemas.format;

import static io.tidelog.schemas.format.Lookups.parse;
import static io.tidelog.schemas.format.Schema.Type.AVRO;
import static io.tidelog.schemas.format.Schema.Type.JSON;
import static io.tidelog.schemas.format.Schema.Type.PROTOBUF;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class SchemaEvolutionTest {
  private final Compatibility check = new Compatibility();

  private List<String> problems(Schema.Type type, String text, String before, String after)
      throws SchemaException {
    return check.whyNot(
        parse(type, text.replace("?", after)),
        "new",
        parse(type, text.replace("?", before)),
        "old");
  }

  @Test
  void a_nested_rule_may_get_wider_or_another_description_but_not_narrower() throws Exception {
    for (String text :
        List.of(
            "{'if':{'minLength':1},'then':?}",
            "{'if':{'minLength':7},'else':?}",
            "{'propertyNames':?}",
            "{'dependentSchemas':{'a':{'propertyNames':?}}}")) {
      assertThat(
              problems(
                  JSON,
                  text,
                  "{'maxLength':3,'description':'a'}",
                  "{'maxLength':5,'description':'b'}"))
          .as(text)
          .isEmpty();
      assertThat(problems(JSON, text, "{'maxLength':5}", "{'maxLength':3}")).as(text).hasSize(1);
    }
  }

  @Test
  void a_condition_may_change_only_its_description() throws Exception {
    String text = "{'if':{'type':'string',?},'then':false}";
    assertThat(problems(JSON, text, "'description':'a'", "'description':'b'")).isEmpty();
    assertThat(problems(JSON, text, "'maxLength':3", "'maxLength':5")).hasSize(1);
  }

  @Test
  void a_new_decimal_scale_is_compatible_with_a_warning() throws Exception {
    assertThat(
            problems(
                AVRO, "{'type':'bytes','logicalType':'decimal','precision':9,'scale':?}", "2", "3"))
        .isEmpty();
    assertThat(check.warnings()).singleElement().asString().contains("scale 2 in old and 3 in new");
  }

  @Test
  void a_number_that_becomes_repeated_is_compatible_with_a_warning() throws Exception {
    assertThat(problems(PROTOBUF, "message M { ? int32 a = 1; }", "optional", "repeated"))
        .isEmpty();
    assertThat(check.warnings()).singleElement().asString().contains("M.a", "repeated in new");
  }

  @Test
  void an_invalid_default_does_not_replace_a_missing_field() throws Exception {
    String text = "{'type':'record','name':'R','fields':[?]}";
    assertThat(problems(AVRO, text, "", "{'name':'a','type':'int','default':1}")).isEmpty();
    assertThat(problems(AVRO, text, "", "{'name':'a','type':'int','default':'1'}")).hasSize(1);
  }
}
