package io.tidelog.cli.records;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.cli.CommandRun;
import io.tidelog.cli.terminal.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ProduceCsvTest {
  private static final String ORDERS =
      "id,note\r\n007,\"at the door,\nsay \"\"hi\"\"\"\r\n\"2\",\r\n";
  private static final String RECORDS =
      """
      007:{"id":"007","note":"at the door,\\nsay \\"hi\\""}
      2:{"id":"2","note":""}
      """;

  @TempDir static Path data;
  private static RecordCommands cli;

  @TempDir Path directory;
  private final String topic = cli.newTopic(1);

  @BeforeAll
  static void start() throws Exception {
    cli = new RecordCommands(data);
  }

  @AfterAll
  static void stop() throws Exception {
    cli.close();
  }

  private CommandRun produce(String input, String options) {
    return cli.run(input, "produce " + topic + " " + options);
  }

  private String consume(String options) {
    return cli.ok("consume " + topic + " --exit-at-end " + options);
  }

  private void configure(String config) {
    assertThat(cli.run("topics alter " + topic + " --config " + config).exitCode()).isZero();
  }

  private Path file(String text) throws IOException {
    return Files.writeString(directory.resolve("in"), text);
  }

  private void assertNothingSent(CommandRun run, String... words) {
    assertThat(run.err()).contains(words).endsWith("; nothing was sent\n");
    assertThat(run.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(cli.size(topic)).isZero();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        ORDERS,
        "\ufeff\n,\n" + ORDERS + "\n,\nid,note\n",
        "\ufeff" + ORDERS + "\ufeffid,note\n\ufeff\"id\",\"note\"\n",
        "id,note,\n007,\"at the door,\nsay \"\"hi\"\"\"\n2,\n",
        "sep=;\nid;note;\n007;\"at the door,\nsay \"\"hi\"\"\";\n2;;",
        "id, note\n007, \"at the door,\nsay \"\"hi\"\"\"\n2, \n",
        "id\tnote\r007\t\"at the door,\nsay \"\"hi\"\"\"\r2\t\r"
      })
  void each_way_to_save_a_table_gives_the_same_records(String csv) {
    assertThat(produce(csv, "--csv --key-field id").exitCode()).isZero();
    assertThat(consume("--format key-value")).isEqualTo(RECORDS);
  }

  @Test
  void a_title_is_left_out_when_the_user_says_so() {
    assertNothingSent(produce("Orders\n\n" + ORDERS, "--csv"), "line 3", "--skip-lines");
    assertThat(produce("Orders\n" + ORDERS, "--csv --skip-lines 1 --key-field id").err()).isEmpty();
    assertThat(consume("--format key-value")).isEqualTo(RECORDS);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '~',
      textBlock =
          """
          Orders,,/a,b,c/1,2,3     ~ line 2 has a cell in column 2, which the header in line 1
          Orders/a;b/1;2           ~ line 2 has a separator that the header in line 1 lacks
          name;price, EUR/tea;1,5  ~ line 1 has both ',' and ';'
          a,b/"x/y",2/3            ~ line 4 has 1 of the 2 cells
          a,b/1,2/3,"x/4,5         ~ line 3 has a quote that is never closed
          a,b/1,"x"y               ~ line 2 has text after a closing quote
          a,a/1,2                  ~ line 1 names two columns "a"
          1001,tea/1002,milk       ~ line 1 has "1001" as the name of column 1
          a,b/1,2/3,café           ~ line 3 is not UTF-8
          """)
  void an_invalid_file_sends_nothing_and_names_its_line(String rows, String message)
      throws Exception {
    Path file = Files.writeString(directory.resolve("in"), rows.replace('/', '\n'), ISO_8859_1);
    assertNothingSent(produce("", "--csv " + file), message);
  }

  @Test
  void options_settle_what_a_file_leaves_open() {
    cli.ok("a;b, c\nNA;1,5\n7\n", "produce " + topic + " --csv --csv-separator ; --null NA --raw");
    assertThat(consume("")).isEqualTo("{\"a\":null,\"b, c\":\"1,5\"}\n{\"a\":\"7\"}\n");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '~',
      textBlock =
          """
          o.avsc        ~ {"type":"record","name":"O","fields":[{"name":"zip","type":"string"},{"name":"n","type":"int"},{"name":"ok","type":"boolean"},{"name":"tags","type":{"type":"array","items":"int"}},{"name":"left","type":["null","int"]}]} ~ ,"left":null
          o.proto       ~ syntax = "proto3"; message O { string zip = 1; int32 n = 2; bool ok = 3; repeated int32 tags = 4; optional int32 left = 5; } ~ ''
          o.schema.json ~ {"$defs":{"n":{"type":"integer"}},"properties":{"zip":{"type":"string"},"n":{"$ref":"#/$defs/n"},"ok":{"anyOf":[{"type":"boolean"}]},"tags":{"type":"array"},"left":{"type":"integer"}}} ~ ''
          """)
  void a_schema_gives_each_cell_its_type(String name, String schema, String left) throws Exception {
    String option = "--schema " + Files.writeString(directory.resolve(name), schema);
    String header = "zip;n;ok;tags;left\n";

    assertNothingSent(
        produce(header + "1;x;true;[];\n", "--csv " + option), "line 2", "does not fit the schema");
    assertNothingSent(produce(header + "1;1.000;true;[];\n", "--csv " + option), "may mean 1000");
    assertThat(produce(header + "123;5;TRUE;[1,2];\n", "--csv " + option).err()).isEmpty();
    assertThat(consume("--decode " + option))
        .isEqualTo("{\"zip\":\"123\",\"n\":5,\"ok\":true,\"tags\":[1,2]" + left + "}\n");
  }

  @Test
  void the_key_and_the_timestamp_come_from_fields() {
    configure("retention.ms=-1");
    String json =
        """
        {"c":1,"cu":[{"id":1.50}],"at.utc":1717156800001}
        {"at.utc":"2024-05-31T14:00:00+02:00","cu":[{"id":null}]}
        """;
    assertThat(produce(json, "--key-field cu[0].id --timestamp-field at.utc").err()).isEmpty();
    assertThat(
            produce("k,t\nx,2024-05-31 12:00:02Z", "--csv --key-field k --timestamp-field t").err())
        .isEmpty();

    assertThat(consume("--template {key}@{timestamp}"))
        .isEqualTo("1.50@1717156800001\n@1717156800000\nx@1717156802000\n");
  }

  @Test
  void a_missing_field_or_a_doubtful_time_sends_nothing() {
    assertNothingSent(produce("{\"id\":1}\n{}\n", "--key-field id"), "line 2 has no field id");
    assertNothingSent(produce(ORDERS, "--csv --key-field notes"), "did you mean note?");
    for (String time : new String[] {"1717156800", "20240531", "01/02/2024", ""}) {
      assertNothingSent(
          produce("k,at\nx," + time, "--csv --timestamp-field at"), "line 2", "timestamp field at");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "retention.ms=7d, 2024-05-31, line 3, expired and delete",
    "retention.ms=-1, 2999-05-31, line 3, message.timestamp.after.max.ms",
    "message.timestamp.before.max.ms=86400000, 2024-05-31, line 3, message.timestamp.before.max.ms",
    "message.timestamp.type=LogAppendTime, 2024-05-31, line 2, would replace"
  })
  void a_timestamp_that_the_topic_would_not_keep_sends_nothing(
      String config, String time, String line, String cause) throws IOException {
    configure(config);
    Path file = file("k,at\nx,%s\ny,%s\n".formatted(Instant.now(), time));

    assertNothingSent(produce("", "--csv --timestamp-field at " + file), line, cause);
  }

  @ParameterizedTest
  @CsvSource({
    "cleanup.policy=compact, ''",
    "tidelog.retention.clock=append, ''",
    "retention.ms=7d, --raw"
  })
  void an_old_timestamp_is_sent_if_it_does_not_expire_or_the_user_insists(
      String config, String option) {
    configure(config);
    cli.ok(
        "k,at\nx,1717156800000\n",
        "produce %s --csv --key-field k --timestamp-field at %s".formatted(topic, option));

    assertThat(consume("--template {timestamp}")).isEqualTo("1717156800000\n");
  }

  @ParameterizedTest
  @CsvSource({
    "timestamp-millis, 20240531, 1717156800000",
    "timestamp-millis, 20240531.0, 0",
    "timestamp-millis, 1717156800, -86400000",
    "timestamp-millis, 20240531120000, 253402300799000",
    "local-timestamp-millis, 1717156800000000, 1717156800000",
    "timestamp-micros, 1717156800000, 1717156800000000",
    "timestamp-nanos, 1717156800000000, 1717156800000000000"
  })
  void a_number_that_hardly_counts_the_unit_of_its_timestamp_sends_nothing(
      String type, String doubtful, String plausible) throws IOException {
    Path schema =
        Files.writeString(
            directory.resolve("o.avsc"),
            """
            {"type":"record","name":"O","fields":[
              {"name":"at","type":["null",{"type":"long","logicalType":"%s"}]}]}
            """
                .formatted(type));
    String options = "--csv --schema " + schema;

    assertNothingSent(
        produce("at\n" + doubtful, options),
        "line 2 has " + doubtful + " in the timestamp field at");
    assertThat(produce("at\n" + plausible, options).exitCode()).isZero();
    assertThat(produce("at\n" + doubtful, options + " --raw").exitCode()).isZero();
  }

  @Test
  void a_file_that_lacks_a_key_sends_nothing_to_a_compacted_topic() throws IOException {
    configure("cleanup.policy=compact");

    assertNothingSent(
        produce("", "--csv --key-field k " + file("k,v\nx,1\n,2\n")), "line 3 has no key");
    cli.ok("x\n", "produce " + topic + " --key k");
  }

  @Test
  void lines_keep_a_json_string_as_key_and_a_quote_inside_a_value() {
    String lines = "\"k\"\t{\"a\":1}\nj\the said,\"go\n";
    cli.ok(lines, "produce " + topic + " --key-separator \\t");

    assertThat(consume("--format key-value --key-separator \\t")).isEqualTo(lines);
  }

  @Test
  void lines_do_not_split_quoted_csv_or_json() {
    assertNothingSent(produce(ORDERS, "--text"), "line 2 ends inside a quoted CSV cell", "--csv");
    assertNothingSent(produce("\"1\",\"a\"\n", "--key-separator ,"), "key in CSV quotes");
    assertNothingSent(
        produce("{\"id\":1}\n", "--key-separator :"), "line 1 is JSON", "--key-field");

    assertThat(produce("{\"id\":1}|{\"a\":2}\n", "--key-separator |").err()).isEmpty();
    assertThat(produce("k,5\" disk\nj,{\"a\":\",\"}\n", "--key-separator ,").err()).isEmpty();
    assertThat(produce("id,total\n1,5\n", "--key-separator ,").err()).contains("header", "--csv");
    assertThat(produce(ORDERS, "--raw").err()).isEmpty();
  }
}
