package io.tidelog.registry.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tidelog.schemas.source.Guids;
import io.tidelog.schemas.source.Registry;
import io.tidelog.schemas.source.SchemaSource;
import io.tidelog.schemas.source.SchemasTopic;
import io.tidelog.testkit.CapturedLog;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The API on what another registry, release 0.4 or this build has stored. */
class StoredSchemasTest {
  private static final String ONEOF = "  oneof how {\n    string card = 2;\n  }\n";
  private static final String FIELD = "  int64 total = 1;\n";

  /** As release 0.4 prints it. */
  private static final String MESSAGE = "syntax = 'proto3';\n\nmessage M {\n%s}\n";

  private static final String AFTER_MAP =
      MESSAGE.formatted(
          "repeated TEntry t = 1; message TEntry { option map_entry = true; string key = 1; string value = 2; } message Credit {} message Debit {}");

  private TestRegistry registry;

  @BeforeEach
  void start() throws IOException {
    registry = new TestRegistry();
  }

  @AfterEach
  void stop() {
    registry.close();
  }

  private static ObjectNode json(String text) {
    return (ObjectNode) Nodes.parse(text.replace('\'', '"'));
  }

  private static ObjectNode schema(String type, String text) {
    return Nodes.object().put("schemaType", type).put("schema", text.replace('\'', '"'));
  }

  private static ObjectNode avro(String field) {
    return schema(
        "AVRO",
        "{'type':'record','name':'A','fields':[{'name':'"
            + field
            + "','type':'int','default':0}]}");
  }

  private static ObjectNode owned(ObjectNode schema, String owner) {
    return schema.set("metadata", json("{'properties':{'owner':'" + owner + "'}}"));
  }

  private void inherit(String subject, int version, int id, ObjectNode schema) {
    registry.log.add(
        new Key(Key.SCHEMA, subject, version).text(),
        schema.deepCopy().put("id", id).toString(),
        null);
  }

  private void inheritConfig(String subject, String config) {
    registry.log.add(new Key(Key.CONFIG, subject, 0).text(), json(config).toString(), null);
  }

  private void storeAsRelease04(int id, ObjectNode schema) {
    registry.log.add(
        new Key(Key.SCHEMA, "s", id).text(),
        schema.deepCopy().put("id", id).put("guid", Guids.ofRelease04(schema)).toString(),
        "topic/nodes");
  }

  private JsonNode get(String path) throws IOException {
    return registry.send("GET", path, null).body();
  }

  /** The id, or else the error code. */
  private int post(String path, JsonNode request) throws IOException {
    JsonNode response = registry.send("POST", "/subjects/" + path, request).body();
    return response.path("id").asInt(response.path("error_code").asInt());
  }

  private void assertFinds(String subject, JsonNode request, int id) throws IOException {
    assertThat(List.of(post(subject, request), post(subject + "/versions", request)))
        .containsOnly(id);
  }

  @Test
  void rules_for_new_schemas_reject_none_that_is_stored() throws IOException {
    ObjectNode broken = schema("PROTOBUF", "message {");
    ObjectNode ruled = avro("r").set("ruleSet", json("{'domainRules':[{'name':'x'}]}"));
    inherit("grouped", 1, 1, avro("a"));
    inheritConfig("grouped", "{'compatibilityGroup':'major'}");
    inherit("lax", 1, 2, avro("first-name"));
    inherit("broken", 1, 3, broken);
    inherit("ruled", 1, 4, ruled);

    assertFinds("grouped", avro("a"), 1);
    assertFinds("lax", schema("AVRO", " " + avro("first-name").get("schema").asText()), 2);
    assertFinds("ruled", ruled, 4);
    assertThat(post("broken?normalize=true", broken)).isEqualTo(3);
    assertThat(post("other/versions", avro("first-name"))).isEqualTo(2);
    assertThat(post("other/versions", avro("last-name"))).isEqualTo(42201);
    assertThat(post("grouped/versions", avro("b"))).isEqualTo(42205);
  }

  @Test
  void what_is_not_supported_is_listed_and_never_gets_another_schema() throws IOException {
    inherit("plain", 1, 1, avro("a"));
    inherit(":.team:events", 1, 1, avro("b"));
    inherit("twice", 1, 1, avro("c"));
    inherit("old", 1, 2, avro("d"));
    inheritConfig("old", "{'alias':'plain'}");
    inheritConfig("plain", "{'compatibilityPolicy':'STRICT','validateFields':false,'alias':null}");
    inheritConfig("", "{'compatibilityPolicy':'LENIENT','validateNewSchemas':false}");

    for (String path :
        List.of("?subject=:.team:events", "/versions?subject=:.team:", "?subject=events")) {
      assertThat(get("/schemas/ids/1" + path).path("error_code").asInt()).as(path).isEqualTo(42208);
    }
    assertThat(get("/schemas/ids/1?subject=plain").get("schema"))
        .isEqualTo(avro("a").get("schema"));
    assertThat(get("/schemas/ids/1?subject=twice").get("schema"))
        .isEqualTo(avro("c").get("schema"));
    String guid = get("/subjects/twice/versions/1").get("guid").asText();
    for (String path : List.of("/schemas/guids/" + guid, "/schemas/ids/1?subject=:.:twice")) {
      assertThat(get(path).get("schema")).as(path).isEqualTo(avro("c").get("schema"));
    }
    for (String path :
        List.of(
            "/schemas/ids/1",
            "/schemas/ids/1/schema?subject=other",
            "/subjects/old/versions",
            "/subjects/old/versions/latest")) {
      assertThat(get(path).path("error_code").asInt()).as(path).isEqualTo(42205);
    }
    assertThat(get("/schemas/ids/1/subjects")).hasSize(2);
    assertThat(Unsupported.in(registry.store.catchUp()))
        .map(found -> found.subject() + " " + found.feature())
        .containsExactly(
            "(global) compatibilityPolicy",
            "(global) validateNewSchemas",
            ":.team: a named context",
            "old alias",
            "twice a second schema with id 1");
    assertThat(Unsupported.in(registry.store.catchUp()))
        .as("health shows a global setting without Describe on a topic")
        .map(Unsupported::topic)
        .containsExactly("", "", ":.team:", "old", "twice");
  }

  @Test
  void an_id_with_two_schemas_is_not_given_to_another_subject() throws IOException {
    inherit("first", 1, 7, avro("a"));
    inherit("second", 1, 7, avro("b"));

    assertFinds("second", avro("b"), 7);
    assertThat(post("third/versions", avro("b"))).isEqualTo(8);
    assertThat(post("fourth/versions", avro("b"))).isEqualTo(8);
  }

  @Test
  void references_distinguish_two_schemas_with_one_id_and_white_space_does_not()
      throws IOException {
    inherit("x", 1, 1, avro("x"));
    inherit("spaced", 1, 1, schema("AVRO", avro("x").get("schema").asText().replace(",", ", ")));
    inherit("y", 1, 2, avro("y"));
    for (String target : List.of("x", "y")) {
      ObjectNode referrer = schema("AVRO", "['null','A']");
      referrer
          .putArray("references")
          .add(json("{'name':'A','subject':'" + target + "','version':1}"));
      inherit("to-" + target, 1, 3, referrer);
    }

    Registry client = Registry.of(Map.of(Registry.URL, registry.server.url())).orElseThrow();
    assertThat(client.byId(1)).isPresent();
    assertThatThrownBy(() -> client.byId(3)).hasMessageContaining("several schemas with id 3");
    assertThat(Unsupported.in(registry.store.catchUp()))
        .map(Unsupported::feature)
        .containsExactly("a second schema with id 3");
  }

  @Test
  void a_reader_of_the_topic_gets_no_schema_for_a_shared_id_until_one_is_deleted()
      throws IOException {
    List<String> subjects = List.of("a", "b", "b");
    List<byte[]> values = new ArrayList<>();
    for (String field : List.of("a", "b")) {
      values.add(avro(field).put("id", 7).toString().getBytes(UTF_8));
    }
    SchemaSource topic =
        new SchemasTopic()
            .in((offset, visitor) -> {
              for (int i = (int) offset; i < values.size(); i++) {
                byte[] key = new Key(Key.SCHEMA, subjects.get(i), 1).text().getBytes(UTF_8);
                if (!visitor.visit(i, key, values.get(i))) {
                  return;
                }
              }
            });

    assertThatThrownBy(() -> topic.byId(7)).hasMessageContaining("several schemas with id 7");
    values.add(null);
    assertThat(topic.byId(7).orElseThrow().text()).isEqualTo(avro("a").get("schema").asText());
  }

  @Test
  void a_version_in_the_form_of_release_04_takes_no_request_from_an_earlier_version()
      throws IOException {
    ObjectNode map = schema("PROTOBUF", MESSAGE.formatted("  map<string, string> t = 1;\n"));
    ObjectNode entry =
        schema("PROTOBUF", AFTER_MAP.replace(" message Credit {} message Debit {}", ""));
    assertThat(post("new/versions", entry)).isEqualTo(1);
    storeAsRelease04(2, map);

    assertThat(post("new/versions", map)).isEqualTo(2);
    assertFinds("new", entry, 1);
  }

  @Test
  void a_tombstone_removes_a_named_context() throws IOException {
    inherit("plain", 1, 1, avro("a"));
    inherit(":.team:events", 1, 1, avro("b"));
    inherit(":.team:events", 1, 1, avro("b").put("deleted", true));
    registry.log.add(new Key(Key.SCHEMA, ":.team:events", 1).text(), null, null);

    assertThat(get("/schemas/ids/1?subject=events").path("id").asInt()).isEqualTo(1);
    assertThat(Unsupported.in(registry.store.catchUp())).isEmpty();
  }

  @Test
  void normalizing_by_config_shifts_no_message_index() throws IOException {
    ObjectNode request = schema("PROTOBUF", AFTER_MAP);
    registry.send("PUT", "/config", json("{'normalize':true,'compatibility':'NONE'}"));

    assertThat(post("s/versions?normalize=true", request)).isEqualTo(1);
    assertThat(post("s", request)).isEqualTo(40403);
    assertThat(post("s/versions", request)).isEqualTo(2);
    assertFinds("s", request, 2);
    assertThat(get("/schemas/ids/2").get("schema").asText())
        .containsSubsequence(".M.TEntry t", "message TEntry", "message Credit");
  }

  @Test
  void a_request_to_normalize_a_message_after_a_map_warns_once_for_each_version()
      throws IOException {
    ObjectNode request = schema("PROTOBUF", AFTER_MAP);
    storeAsRelease04(1, request);
    try (CapturedLog log = CapturedLog.start()) {
      post("plain/versions", request);
      post("s?normalize=true", request);
      post("new/versions?normalize=true", request);
      assertThat(log.linesWith("WARN").toString())
          .containsOnlyOnce("M.Credit of subject s,")
          .containsOnlyOnce("M.Credit of subject new,")
          .doesNotContain("of subject plain");
    }
  }

  @Test
  void a_new_version_may_keep_the_violations_of_the_latest_but_add_none() throws IOException {
    String lax =
        "{'type':'record','name':'R','namespace':'my-db.public','fields':[{'name':'a','type':'string','default':null}%s]}";
    String added = lax.formatted(",{'name':'%s','type':'int','default':%s}");
    storeAsRelease04(1, schema("AVRO", lax.formatted("")));

    assertThat(errorOf("/subjects/s", schema("AVRO", added.formatted("b", "null"))))
        .contains("R.b");
    assertThat(errorOf("/subjects/s", schema("AVRO", added.formatted("b-c", "0")))).contains("b-c");
    assertThat(errorOf("/subjects/new", schema("AVRO", added.formatted("b", "0"))))
        .contains("my-db");
    assertThat(post("s/versions", schema("AVRO", added.formatted("b", "0")))).isEqualTo(2);
  }

  private String errorOf(String subjectPath, JsonNode request) throws IOException {
    return registry
        .send("POST", subjectPath + "/versions", request)
        .body()
        .path("message")
        .asText();
  }

  @Test
  void an_error_about_inherited_state_names_a_way_out_that_works() throws IOException {
    inherit("ruled", 1, 1, avro("r").set("ruleSet", json("{'domainRules':[{'name':'x'}]}")));
    inherit("broken", 1, 2, schema("AVRO", "{"));
    inheritConfig("", "{'compatibilityGroup':'major'}");

    assertThat(errorOf("/subjects/s", avro("a"))).contains("global", "DELETE /config,");
    registry.send("DELETE", "/config", null);
    assertThat(errorOf("/subjects/ruled", avro("a")))
        .contains("\"ruleSet\": {}")
        .isEqualTo(errorOf("/compatibility/subjects/ruled", avro("a")));
    assertThat(errorOf("/subjects/ruled", avro("r").put("version", 2))).contains("silently drop");
    assertThat(post("ruled/versions", avro("a").set("ruleSet", json("{}")))).isEqualTo(3);
    assertThat(errorOf("/subjects/broken", avro("b"))).contains("stored version 1", "NONE");
    registry.send("PUT", "/config/broken", json("{'compatibility':'NONE'}"));
    assertThat(post("broken/versions", avro("b"))).isEqualTo(4);
  }

  @Test
  void a_stored_reference_may_name_the_default_context() throws IOException {
    ObjectNode referrer = schema("AVRO", "['null','A']");
    referrer.putArray("references").add(json("{'name':'A','subject':':.:a','version':1}"));
    inherit("a", 1, 1, avro("inner"));
    inherit("s", 1, 2, referrer);

    assertFinds("s", referrer, 2);
    assertThat(get("/schemas/ids/2?format=resolved").path("schema").asText()).contains("inner");
    assertThat(get("/subjects/a/versions/1/referencedby")).hasSize(1);
  }

  @Test
  void a_file_with_only_a_syntax_line_is_not_stored_empty() throws IOException {
    ObjectNode request = schema("PROTOBUF", "syntax = 'proto2';\n");
    post("s/versions?normalize=true", request);
    assertThat(get("/schemas/ids/1").get("schema")).isEqualTo(request.get("schema"));
  }

  @Test
  void inherited_metadata_resolves_by_the_guid_of_confluent_and_that_of_release_04()
      throws IOException {
    ObjectNode schema =
        owned(
            schema("AVRO", "{'type':'record','name':'A','fields':[{'name':'a','type':'int'}]}"),
            "x");
    inherit("s", 1, 4, schema);
    String confluents = "2a23ba0c-c2c6-04c1-aca2-9bf60c96b3b1";
    for (String guid : List.of(confluents, Guids.ofRelease04(schema))) {
      assertThat(get("/schemas/guids/" + guid).path("guid").asText()).isEqualTo(confluents);
    }
  }

  @Test
  void two_texts_that_release_04_kept_apart_keep_their_ids_also_in_new_subjects()
      throws IOException {
    List<String> texts =
        List.of(MESSAGE.formatted(ONEOF + FIELD), MESSAGE.formatted(FIELD + ONEOF));
    storeAsRelease04(1, schema("PROTOBUF", texts.get(0)));
    storeAsRelease04(2, schema("PROTOBUF", texts.get(1)));
    for (int id = 1; id <= 2; id++) {
      ObjectNode request = schema("PROTOBUF", "// A comment\n" + texts.get(id - 1));
      assertFinds("s", request, id);
      assertThat(post("new" + id + "/versions", request)).isEqualTo(id);
    }
  }

  @Test
  void a_registration_without_metadata_matches_outdated_metadata_only_from_release_04()
      throws IOException {
    storeAsRelease04(1, owned(avro("a"), "ann"));
    assertThat(post("s/versions", avro("b"))).isEqualTo(2);
    assertThat(post("s/versions", owned(avro("c"), "bob"))).isEqualTo(3);
    assertThat(post("plain/versions", avro("a"))).isEqualTo(4);

    assertFinds("s", avro("a"), 1);
    assertThat(post("s/versions", avro("b"))).isEqualTo(5);
    assertThat(registry.store.catchUp().versions().filter(Version::isFromRelease04))
        .map(Version::id)
        .containsExactly(1);
  }

  @Test
  void an_import_keeps_a_text_that_comes_with_its_guid_and_can_restore_a_deleted_version()
      throws IOException {
    ObjectNode copy = owned(schema("PROTOBUF", MESSAGE.formatted(ONEOF + FIELD)), "x");
    copy.put("guid", Guids.ofRelease04(copy)).put("id", 70).put("version", 3).put("subject", "s");
    registry.send("PUT", "/mode/s", json("{'mode':'IMPORT'}"));
    for (int round = 0; round < 2; round++) {
      assertThat(post("s/versions", copy)).isEqualTo(70);
      assertThat(get("/subjects/s/versions/3")).isEqualTo(copy);
      registry.send("DELETE", "/subjects/s/versions/3", null);
    }
  }

  @Test
  void a_deleted_schema_gets_its_id_again_and_metadata_alone_makes_a_version() throws IOException {
    post("s/versions", avro("a"));
    registry.send("DELETE", "/subjects/s", null);
    assertThat(post("s/versions", avro("a"))).isEqualTo(1);
    assertThat(post("s/versions", owned(Nodes.object(), "x"))).isEqualTo(2);
    assertFinds("s", owned(avro("a"), "x"), 2);
    assertThat(post("empty/versions", owned(Nodes.object(), "x"))).isEqualTo(42201);
  }

  @Test
  void registering_a_deleted_schema_removes_only_its_own_deleted_version() throws IOException {
    post("s/versions", avro("a"));
    post("s/versions", avro("b"));
    post("other/versions", avro("a"));
    JsonNode byId = get("/schemas/ids/1");
    registry.send("DELETE", "/subjects/s", null);
    registry.send("DELETE", "/subjects/other", null);

    assertThat(post("s/versions", avro("a"))).isEqualTo(1);

    assertThat(get("/subjects/s/versions?deleted=true")).hasToString("[2,3]");
    assertThat(get("/subjects/other/versions?deleted=true")).hasToString("[1]");
    assertThat(get("/schemas/ids/1")).isEqualTo(byId);
  }

  @Test
  void a_deleted_version_stays_if_records_need_its_id_its_guid_or_a_reference_to_it()
      throws IOException {
    ObjectNode deleted = avro("a").put("deleted", true);
    ObjectNode referrer = schema("AVRO", "['null','A']").put("deleted", true);
    referrer.putArray("references").add(json("{'name':'A','subject':'s','version':1}"));
    inherit("s", 1, 1, deleted);
    inherit("s", 2, 2, deleted);
    inherit("s", 3, 1, deleted.deepCopy().put("guid", "2a23ba0c-c2c6-04c1-aca2-9bf60c96b3b1"));
    inherit("s", 4, 1, deleted);
    inherit("referrer", 1, 3, referrer);

    assertThat(post("s/versions", avro("a"))).isEqualTo(1);

    assertThat(get("/subjects/s/versions?deleted=true")).hasToString("[1,2,3,5]");
  }

  @Test
  void one_registration_removes_at_most_100_deleted_versions() throws IOException {
    for (int version = 1; version <= 101; version++) {
      inherit("s", version, 1, avro("a").put("deleted", true));
    }
    post("s/versions", avro("a"));
    assertThat(get("/subjects/s/versions?deleted=true")).hasToString("[1,102]");
  }

  @Test
  void an_import_removes_neither_a_live_nor_a_later_version_of_its_id() throws IOException {
    inherit("s", 1, 1, avro("a"));
    inherit("s", 2, 1, avro("a").put("deleted", true));
    inherit("s", 4, 1, avro("a").put("deleted", true));
    registry.send("PUT", "/mode/s?force=true", json("{'mode':'IMPORT'}"));

    assertThat(post("s/versions", avro("a").put("id", 1).put("version", 3))).isEqualTo(1);

    assertThat(get("/subjects/s/versions?deleted=true")).hasToString("[1,3,4]");
  }

  @Test
  void metadata_of_release_04_gets_a_new_id_where_its_old_id_would_take_other_requests()
      throws IOException {
    storeAsRelease04(1, owned(avro("a"), "ann"));
    assertThat(post("new/versions", avro("a"))).isEqualTo(2);

    assertThat(post("new/versions", owned(avro("a"), "ann"))).isEqualTo(3);
    assertFinds("new", avro("a"), 2);
    registry.send("DELETE", "/subjects/new", null);
    assertThat(post("new/versions", owned(avro("a"), "ann"))).isEqualTo(3);
  }

  @Test
  void a_reordered_text_is_found_but_registers_as_new_unless_it_is_normalized() throws IOException {
    ObjectNode reordered = schema("PROTOBUF", MESSAGE.formatted("bool b = 2;" + FIELD));
    post("s/versions", schema("PROTOBUF", MESSAGE.formatted(FIELD + "bool b = 2;")));
    assertThat(post("s", reordered)).isEqualTo(1);
    assertThat(post("s/versions?normalize=true", reordered)).isEqualTo(1);
    assertThat(post("s/versions", reordered)).isEqualTo(2);
  }

  @Test
  void configs_lists_errors_and_the_cluster_id_have_confluents_form() throws IOException {
    post("s/versions", avro("a"));
    registry.send("PUT", "/config/s", json("{'normalize':true}"));
    assertThat(get("/config/s"))
        .isEqualTo(json("{'compatibilityLevel':'BACKWARD','normalize':true}"));
    assertThat(get("/subjects?limit=0")).hasSize(1);
    assertThat(post("s/versions", schema("AVRO", "'int'"))).isEqualTo(40901);
    assertThat(get("/v1/metadata/id").at("/scope/clusters/kafka-cluster").asText())
        .isEqualTo("cluster");
    String check = "/compatibility/subjects/s/versions/latest";
    assertThat(registry.send("POST", check, schema("AVRO", "{")).status()).isEqualTo(422);
    assertThat(
            registry.send("POST", check + "?verbose=true", schema("AVRO", "{")).body().toString())
        .contains("\"is_compatible\":false", "Invalid schema");
  }

  @Test
  void loading_parses_nothing_and_a_lookup_does_not_parse_1000_versions_again() throws IOException {
    for (int version = 1; version <= 1000; version++) {
      inherit("s", version, version, avro("f" + version));
    }
    Subjects all = registry.store.catchUp();
    long loadedBytes = all.weight();
    assertThat(Unsupported.in(all)).isEmpty();
    assertThat(all.parses.sum()).isZero();

    assertThat(post("s", avro("absent"))).isEqualTo(40403);
    assertThat(all.parses.sumThenReset()).isGreaterThan(1000);
    assertThat(all.weight()).isGreaterThan(loadedBytes);
    assertThat(post("s", avro("other"))).isEqualTo(40403);
    assertThat(all.parses.sum()).as("the request, and its printed form").isEqualTo(2);
  }

  @Test
  void a_container_may_name_its_host_and_a_public_name_is_rejected() throws IOException {
    assertThat(statusFor("host.docker.internal:8081")).isEqualTo("HTTP/1.1 200");
    assertThat(statusFor("host.docker.internal.example")).isEqualTo("HTTP/1.1 403");
  }

  private String statusFor(String host) throws IOException {
    try (Socket socket = new Socket("127.0.0.1", URI.create(registry.server.url()).getPort())) {
      socket
          .getOutputStream()
          .write(("GET / HTTP/1.1\r\nHost: " + host + "\r\n\r\n").getBytes(UTF_8));
      return new String(socket.getInputStream().readNBytes(12), UTF_8);
    }
  }
}
