package io.tidelog.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.tidelog.cli.CommandRun;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.JsonLine;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands' use of schemas. The formats themselves are tested in their module. */
class SchemaRecordsTest {
  private static final String ORDER =
      """
      {"type":"record","name":"Order","fields":[{"name":"id","type":"long"},{"name":"status","type":"string"}]}\
      """;
  private static final String ORDER_JSON = "{\"id\":1,\"status\":\"OK\"}";

  /** The prefix with id 7, then 1 and "OK" as Avro's specification encodes them. */
  private static final String ORDER_HEX = "000000000702044f4b";

  @TempDir static Path data;
  private static RecordCommands cli;

  @TempDir Path directory;
  private final String topic = cli.newTopic(1);

  @BeforeAll
  static void start() throws Exception {
    cli = new RecordCommands(data);
    cli.ok("topics create _schemas --config cleanup.policy=compact");
    register("order", 7, ORDER);
    register("name", 8, "\"string\"");
  }

  private static void register(String subject, int id, String schema) {
    Map<String, Object> key =
        Map.of("keytype", "SCHEMA", "subject", subject, "version", 1, "magic", 1);
    Map<String, Object> value =
        Map.of("subject", subject, "version", 1, "id", id, "schema", schema, "deleted", false);
    cli.ok(JsonLine.of(Map.of("key", key, "value", value)), "produce _schemas --json");
  }

  @AfterAll
  static void stop() throws Exception {
    cli.close();
  }

  private void store(String hex) {
    assertThat(cli.run(HexFormat.of().parseHex(hex), "produce " + topic).err()).isEmpty();
  }

  private static String stored(String topic) {
    return HexFormat.of().formatHex(cli.run("consume -e " + topic).outBytes());
  }

  @Test
  void a_guid_in_a_header_is_decoded_and_left_out_when_the_value_is_encoded_again()
      throws Exception {
    byte[] id =
        ByteBuffer.allocate(17)
            .put((byte) 1)
            .put(MessageDigest.getInstance("MD5").digest(ORDER.getBytes(UTF_8)))
            .array();
    Object header =
        Map.of("key", "__value_schema_id", "valueBase64", Base64.getEncoder().encodeToString(id));
    cli.ok(
        JsonLine.of(Map.of("value", "\2\4OK", "headers", List.of(header))),
        "produce --json " + topic);
    cli.ok(
        cli.ok("consume -e --decode --json " + topic), "produce --json --subject order " + topic);

    assertThat(cli.ok("consume -e --decode " + topic).lines())
        .containsExactly(ORDER_JSON, ORDER_JSON);
  }

  @Test
  void a_terminal_gets_decoded_values_and_a_pipe_only_with_decode() {
    store(ORDER_HEX);

    assertThat(cli.onTerminal("consume -e " + topic).out()).isEqualTo(ORDER_JSON + "\n");
    assertThat(cli.onTerminal("consume -e --no-decode " + topic).out())
        .isEqualTo("0x" + ORDER_HEX + "\n");
    assertThat(stored(topic)).isEqualTo(ORDER_HEX + "0a");
    assertThat(cli.ok("consume -e --decode --format text " + topic))
        .endsWith(" value=" + ORDER_JSON + " valueSchemaId=7\n");
    assertThat(cli.ok("consume -e --filter value.id=1 --template {value.status} " + topic))
        .isEqualTo("OK\n");
  }

  @Test
  void a_record_that_cannot_be_decoded_is_shown_as_bytes_with_the_reason_and_reading_goes_on() {
    store("0000000063020a" + "0000000007020a" + ORDER_HEX);

    CommandRun piped = cli.run("consume -e --decode " + topic);
    assertThat(piped.lines()).containsExactly("0x000000006302", "0x000000000702", ORDER_JSON);
    assertThat(piped.err().lines())
        .hasSize(2)
        .first()
        .asString()
        .contains("the value at offset 0 of " + topic + "-0 was not decoded", "99");
    assertThat(piped.exitCode()).isZero();
    assertThat(cli.onTerminal("consume -n 1 " + topic).out())
        .matches("0x000000006302 \\(not decoded: .*99.*\\)\n");
  }

  @Test
  void json_is_encoded_with_a_subject_and_nothing_is_sent_if_a_record_does_not_fit() {
    register(topic + "-value", 7, ORDER);

    CommandRun bad =
        cli.run(ORDER_JSON + "\n{\"id\":\"x\",\"status\":\"\"}\n", "produce --encode " + topic);
    assertThat(bad.err())
        .contains("line 2 has a value that does not fit the schema", "id", "nothing was sent");
    CommandRun unknown = cli.run(ORDER_JSON, "produce --subject none " + topic);
    assertThat(unknown.err()).contains("the values cannot be encoded", "none");
    assertThat(unknown.exitCode()).isEqualTo(ExitCode.FAILED);

    cli.ok("[{\n \"status\": \"OK\",\n \"id\": 1\n}]", "produce --encode " + topic);
    assertThat(stored(topic)).isEqualTo(ORDER_HEX + "0a");
  }

  @Test
  void decoded_json_is_replayed_exactly_or_encoded_anew() throws Exception {
    cli.ok(
        "ann|" + ORDER_JSON + "\nbob|NULL\n",
        "produce --key-separator | --null NULL --key-subject name --schema-id 7 " + topic);
    String json = cli.ok("consume -e --decode --json " + topic);
    assertThat(json)
        .contains("\"keyDecoded\":\"ann\",\"keySchemaId\":8", "\"valueDecoded\":" + ORDER_JSON);
    String copy = cli.newTopic(1);
    String bare = cli.newTopic(1);
    Path file = Files.writeString(directory.resolve("order.avsc"), ORDER);

    assertThat(cli.run(json, "produce --json " + copy).err())
        .containsOnlyOnce("changes to keyDecoded have no effect; add --key-encode")
        .containsOnlyOnce("changes to valueDecoded have no effect; add --encode");
    cli.ok(json, "produce --json --key-subject name --schema " + file + " " + bare);

    assertThat(cli.ok("consume -e --decode --json " + copy)).isEqualTo(json.replace(topic, copy));
    assertThat(stored(bare)).isEqualTo("02044f4b0a0a");
  }

  @Test
  void a_schema_file_encodes_and_decodes_without_a_prefix() throws Exception {
    Path file =
        Files.writeString(
            directory.resolve("shop.proto"),
            "syntax = \"proto3\"; message First {} message Item { string sku = 2; }");
    String options = " --schema " + file + " --message Item " + topic;

    cli.ok("{\"sku\":\"x\"}", "produce" + options);

    assertThat(stored(topic)).isEqualTo("1201780a");
    assertThat(cli.ok("consume -e" + options)).isEqualTo("{\"sku\":\"x\"}\n");
  }

  @Test
  void a_saved_login_goes_only_to_the_registry_that_it_was_saved_with() throws Exception {
    store("000000002a02044f4b");
    List<String> logins = new CopyOnWriteArrayList<>();
    HttpServer registry =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    registry.createContext(
        "/",
        exchange -> {
          logins.add(String.valueOf(exchange.getRequestHeaders().getFirst("Authorization")));
          byte[] body = JsonLine.of(Map.of("schema", ORDER)).getBytes(UTF_8);
          exchange.sendResponseHeaders(200, body.length);
          exchange.getResponseBody().write(body);
          exchange.close();
        });
    registry.start();
    try {
      String url = "http://127.0.0.1:" + registry.getAddress().getPort();
      Path file =
          Files.writeString(
              directory.resolve("client"),
              "schema.registry.url=" + url + "\nbasic.auth.user.info=a:b");
      String consume = "consume -e --decode --command-config " + file + " " + topic;

      assertThat(cli.ok(consume)).isEqualTo(ORDER_JSON + "\n");
      assertThat(cli.ok(consume + " --registry " + url + "/other")).isEqualTo(ORDER_JSON + "\n");
      cli.ok(consume + " --client schema.registry.url=" + url + "/other");
      assertThat(logins).containsExactly("Basic YTpi", "null", "null");

      Files.writeString(file, "schema.registry.url=" + url + " \nbasic.auth.user.info=a:b ");
      cli.ok(consume + " --registry " + url + "/");
      assertThat(logins).endsWith("null", "Basic YTpi");
    } finally {
      registry.stop(0);
    }
  }

  @Test
  void what_is_encoded_is_not_encoded_again_as_a_string() {
    cli.ok("\"ann\"", "produce --subject name " + topic);

    for (String format : List.of(" --json ", " --format value ")) {
      assertThat(
              cli.run(
                      cli.ok("consume -e" + format + topic),
                      "produce --subject name" + format + topic)
                  .err())
          .contains("has a value that is encoded already", "nothing was sent");
    }
  }

  @Test
  void an_array_is_one_record_if_the_schema_is_an_array() throws Exception {
    String arrays = "[]\n[" + ORDER_JSON + "]\n";
    for (String schema :
        List.of(
            "{\"type\":\"array\",\"items\":" + ORDER + "}", "{\"$id\":\"a\",\"type\":\"array\"}")) {
      String options =
          " --schema "
              + Files.writeString(directory.resolve("a.json"), schema)
              + " "
              + cli.newTopic(1);
      cli.ok(arrays, "produce" + options);
      assertThat(cli.ok("consume -e" + options)).isEqualTo(arrays);
    }
  }

  @Test
  void a_schema_file_does_not_silently_replace_the_registry() throws Exception {
    Path file = Files.writeString(directory.resolve("order.avsc"), ORDER);
    for (String option : List.of(" --encode ", " --registry " + cli.address() + " ")) {
      assertThat(cli.run(ORDER_JSON, "produce --schema " + file + option + topic).err())
          .contains("--schema alone writes no schema id");
    }
    assertThat(cli.size(topic)).isZero();
  }

  private Path file(String name, String text) throws IOException {
    Files.createDirectories(directory.resolve(name).getParent());
    return Files.writeString(directory.resolve(name), text.replace('\'', '"'));
  }

  @Test
  void zero_bytes_at_the_start_of_avro_are_not_taken_for_a_prefix() throws IOException {
    Path file =
        file(
            "reading.avsc",
            "{'type':'record','name':'R','fields':[{'name':'value','type':'double'},{'name':'at','type':'long'},{'name':'meter','type':'string'}]}");
    String values =
        IntStream.range(0, 100)
            .mapToObj(i ->
                "{\"value\":%d.0,\"at\":%d,\"meter\":\"hall\"}\n"
                    .formatted(20_001 + 37 * i, 1_717_156_800_000L + i))
            .collect(Collectors.joining());
    cli.ok(values, "produce --schema " + file + " " + topic);

    assertThat(cli.run("consume -e --schema " + file + " " + topic).out()).isEqualTo(values);
    assertThat(cli.ok("consume -e --no-prefix --schema " + file + " " + topic)).isEqualTo(values);
  }

  @Test
  void a_copy_keeps_the_type_of_a_protobuf_message() {
    String copy = cli.newTopic(1);
    String text =
        "syntax = \"proto3\"; message Placed { string order = 1; } message Cancelled { string order = 1; }";
    cli.ok(
        JsonLine.of(
            Map.of(
                "key",
                Map.of("keytype", "SCHEMA", "subject", copy + "-value", "version", 1, "magic", 1),
                "value",
                Map.of(
                    "subject",
                    copy + "-value",
                    "version",
                    1,
                    "id",
                    20,
                    "schemaType",
                    "PROTOBUF",
                    "schema",
                    text))),
        "produce _schemas --json");
    cli.ok("{\"order\":\"a\"}", "produce --schema-id 20 --message Cancelled " + topic);

    cli.ok(cli.ok("consume -e --decode --json " + topic), "produce --json --encode " + copy);

    assertThat(stored(copy)).isEqualTo("000000001402020a01610a");
  }

  @Test
  void a_schema_may_be_in_several_files() throws IOException {
    file(
        "part.avsc",
        "{'type':'record','name':'Part','namespace':'x','fields':[{'name':'a','type':'int'}]}");
    file("other/money.proto", "syntax = 'proto3'; message Part { int32 a = 1; }");
    String value = "{\"part\":{\"a\":1}}";

    cli.ok(
        value,
        "produce --schema "
            + file(
                "whole.avsc",
                "{'type':'record','name':'W','fields':[{'name':'part','type':'x.Part'}]}")
            + " "
            + topic);
    cli.ok(
        value,
        "produce --schema-path "
            + directory.resolve("other")
            + " --schema "
            + file(
                "own/whole.proto",
                "syntax = 'proto3'; import 'money.proto'; message W { Part part = 1; }")
            + " "
            + topic);

    assertThat(stored(topic)).isEqualTo("020a" + "0a0208010a");
  }

  @Test
  void a_json_schema_is_never_taken_for_avro() throws IOException {
    assertThat(
            cli.run(
                    "\"a\"",
                    "produce --schema " + file("both.json", "{'type':'string'}") + " " + topic)
                .err())
        .contains("as Avro and as JSON Schema");
    assertThat(
            cli.run(
                    "\"a\"",
                    "produce --schema " + file("broken.json", "{'type':'string',}") + " " + topic)
                .exitCode())
        .isNotZero();
    cli.ok(
        "\"a\"",
        "produce --schema " + file("length.json", "{'type':'string','maxLength':3}") + " " + topic);

    assertThat(stored(topic)).isEqualTo("2261220a");
  }

  @Test
  void times_are_read_as_sql_python_and_java_print_them() throws IOException {
    String options =
        " --schema "
            + file("time.avsc", "{'type':'long','logicalType':'timestamp-millis'}")
            + " "
            + topic;
    List<String> times =
        List.of(
            "2024-05-31 14:00:00+02",
            "2024-05-31 12:00:00+00:00",
            "2024-05-31 12:00:00 UTC",
            "2024-05-31T14:00+02:00[Europe/Berlin]",
            "2024-05-31T14:00:00.000+0200");

    times.forEach(time -> cli.ok("\"" + time + "\"", "produce" + options));

    assertThat(cli.run("consume -e" + options).lines())
        .hasSameSizeAs(times)
        .containsOnly("\"2024-05-31T12:00:00Z\"");
  }
}
