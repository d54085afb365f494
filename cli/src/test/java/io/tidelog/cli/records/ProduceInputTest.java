package io.tidelog.cli.records;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.cli.CommandRun;
import io.tidelog.cli.Tidelog;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Streams;
import java.io.OutputStream;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.io.PrintStream;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ProduceInputTest {
  private static final String WINDOWS = "\ufeffk1:\u00e4\ud83d\ude00\r\nk2:NULL\r\n\r\n";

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

  private CommandRun run(String command, byte[] input, String options) {
    return cli.run(input, command + " " + topic + " " + options);
  }

  private CommandRun produce(String input, String options) {
    return run("produce", input.getBytes(UTF_8), options);
  }

  private String consume(String options) {
    return cli.ok("consume " + topic + " --exit-at-end " + options);
  }

  private void assertNothingSent(CommandRun run, String... words) {
    assertThat(run.err()).contains(words).endsWith("; nothing was sent\n");
    assertThat(run.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(cli.size(topic)).isZero();
  }

  /** Each record from its key on. */
  private List<String> stored() {
    return consume("--format text")
        .lines()
        .map(line -> line.substring(line.indexOf("key=")))
        .toList();
  }

  @Test
  void a_byte_order_mark_and_crlf_are_stored_with_one_warning() {
    CommandRun run = produce(WINDOWS, "--key-separator : --null NULL");

    assertThat(run.exitCode()).isZero();
    assertThat(run.err().lines())
        .singleElement()
        .asString()
        .contains("starts with a byte order mark and has CRLF line endings", "--text");
    assertThat(stored())
        .containsExactly(
            "key=\"\ufeffk1\" value=\"\u00e4\ud83d\ude00\\r\"", "key=\"k2\" value=\"NULL\\r\"");
  }

  @Test
  void every_record_gets_the_given_key() {
    assertThat(produce("a:1\nNULL\n", "--key k --null NULL").exitCode()).isZero();
    assertThat(produce("[1]", "--key j --format json-value").exitCode()).isZero();
    assertThat(produce("b\n", "--key NULL --null NULL").exitCode()).isZero();

    assertThat(stored())
        .containsExactly(
            "key=\"k\" value=\"a:1\"",
            "key=\"k\" value=null",
            "key=\"j\" value=\"[1]\"",
            "key=null value=\"b\"");
  }

  @Test
  void the_given_key_must_fit_its_format() {
    assertNothingSent(produce("a\n", "--key seven --key-format long"), "--key has a key that");

    assertThat(produce("a\n", "--key 7 --key-format long").exitCode()).isZero();
    assertThat(consume("--key-format long --format key-value")).isEqualTo("7:a\n");
  }

  @ParameterizedTest
  @ValueSource(strings = {"--key-separator :", "--format key-value", "--json"})
  void a_given_key_does_not_replace_those_of_the_input(String options) {
    CommandRun run = produce("a:1\n", "--key k " + options);

    assertThat(run.exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(run.err()).contains("--key cannot be used with");
  }

  @Test
  void a_later_tombstone_that_crlf_spoils_gets_the_warning() {
    assertThat(produce("k1:a\nk2:NULL\r\n", "--key-separator : --null NULL").err())
        .contains("line 2 ends in CRLF, so its value is not null");
  }

  @Test
  void utf_16_without_text_is_rejected_unless_it_is_meant() {
    assertNothingSent(
        run("produce", "\ufeffa\nb\n".getBytes(UTF_16LE), ""), "is UTF-16LE", "--text");
    byte[] unmarked = "ab\ncd\n".getBytes(UTF_16BE);
    assertNothingSent(run("produce", unmarked, "--text"), "--encoding UTF-16BE");

    assertThat(run("produce", unmarked, "--encoding UTF-16BE").err()).isEmpty();
    assertThat(run("produce", unmarked, "--raw").err()).isEmpty();
    assertThat(consume("")).isEqualTo("ab\ncd\n\0a\0b\0\n\0c\0d\0\n");
  }

  @Test
  void windows_1252_is_rejected_as_text_until_it_is_named() {
    byte[] prices = "tea\r\ncaf\u00e9 3\u20ac".getBytes(Charset.forName("windows-1252"));

    assertNothingSent(run("produce", prices, "--text"), "line 2 is not UTF-8", "--encoding");
    assertThat(run("produce", prices, "--encoding windows-1252").err()).isEmpty();
    assertThat(consume("")).isEqualTo("tea\ncaf\u00e9 3\u20ac\n");
  }

  @Test
  void pretty_printed_json_is_not_sent_as_lines() {
    String order = "{\r\n  \"id\": 1.50,\r\n  \"note\": \"a \\\" } b\"\r\n}\r\n";

    assertNothingSent(produce(order, ""), "is JSON that spans lines", "--format json-value");
    assertThat(produce(order + "[{\"id\": 2}, {}]", "--format json-value").err()).isEmpty();
    assertThat(consume("")).isEqualTo("{\"id\":1.50,\"note\":\"a \\\" } b\"}\n{\"id\": 2}\n{}\n");
  }

  @Test
  void a_timestamp_in_seconds_is_rejected_unless_it_was_stored_that_way() {
    cli.run("topics alter " + topic + " --config retention.ms=-1");
    String lines = "{\"value\":\"a\"}\n{\"value\":\"b\",\"timestamp\":1717156800}\n";

    assertNothingSent(produce(lines, "--json"), "line 2", "1970-01-20", "such as 1717156800000");
    produce(
        "{\"value\":\"a\",\"timestamp\":\"2024-05-31T14:00:00+02:00\"}{\"value\":\"b\",\"offset\":0,\"timestamp\":1717156800}",
        "--json");
    assertThat(consume("--template {timestamp}")).isEqualTo("1717156800000\n1717156800\n");
  }

  @Test
  void carriage_returns_alone_end_lines_only_in_text() {
    assertNothingSent(produce("a\rb\r", ""), "has CR line endings");
    produce("a\rb\r", "--text");
    assertThat(consume("")).isEqualTo("a\nb\n");
  }

  @Test
  void empty_lines_are_sent_with_one_warning_or_left_out() {
    assertThat(produce("a\n\n\nb\n", "").err().lines())
        .singleElement()
        .asString()
        .contains("line 2 is empty", "--skip-empty");
    assertThat(produce("\nc\n \r\n", "--skip-empty").err()).isEmpty();
    assertThat(consume("")).isEqualTo("a\n\n\nb\nc\n");
  }

  @Test
  void all_files_are_checked_before_anything_is_sent() throws Exception {
    Path good = Files.writeString(directory.resolve("good"), "{\"value\":\"a\"}\n");
    Path bad =
        Files.writeString(directory.resolve("bad"), "[{\"value\":\"b\"},\n {\n  \"value\" 1}]");
    Path cut = Files.writeString(directory.resolve("cut"), "[{\"value\":\"b\"},\n");

    assertNothingSent(
        produce("", "--json " + good + " " + bad), bad + " line 3 is not valid JSON at column 11");
    assertNothingSent(produce("", "--json " + cut), "ends before the ] of its array");
  }

  @Test
  void json_may_be_an_array_or_pretty_printed_and_in_utf_16() {
    String saved =
        """
        \ufeff[
          {"key": "a", "value": "]"},
          {
            "key": "b",
            "value": {
              "n": 1e3
            }
          }
        ]
        []
        {
          "value": "c"
        }
        """;

    assertThat(run("produce", saved.getBytes(UTF_16LE), "--json").err()).isEmpty();
    assertThat(consume("--format key-value")).isEqualTo("a:]\nb:{\"n\":1e3}\n:c\n");
  }

  @Test
  void the_json_of_kcat_is_sent_with_its_binary_data() {
    String line =
        "{\"topic\":\"t\",\"partition\":0,\"offset\":0,\"tstype\":\"create\",\"ts\":1717156800000,\"broker\":1,"
            + "\"headers\":[\"a\",\"1\",\"b\",null],\"key\":\"k\",\"payload\":\"\\u0001\u00ff\"}\n";

    assertThat(run("produce", line.getBytes(ISO_8859_1), "--json --raw").err()).isEmpty();
    assertThat(consume("--format text"))
        .endsWith(
            "timestamp=2024-05-31T12:00:00Z key=\"k\" value=0x01ff headers=[key=a value=\"1\", key=b value=null]\n");
  }

  @Test
  void a_topic_that_is_created_is_named_once_with_the_likely_one() {
    cli.ok("topics create orders");

    assertThat(cli.run("a\n", "produce ordres").err())
        .isEqualTo(
            "tidelog produce: created the topic ordres, which did not exist; did you mean orders?\n");
    cli.ok("b\n", "produce ordres");
  }

  @Test
  void a_record_from_a_pipe_is_sent_while_the_pipe_is_open() throws Exception {
    PipedOutputStream writer = new PipedOutputStream();
    PrintStream out = new PrintStream(OutputStream.nullOutputStream(), false, UTF_8);
    Streams streams =
        new Streams(new PipedInputStream(writer), out, out, Streams.ErrorOutput.REDIRECTED);
    FutureTask<Integer> produce =
        new FutureTask<>(
            () -> Tidelog.run(streams, stop -> {}, cli.args("produce --json " + topic)));
    new Thread(produce).start();

    try (writer) {
      for (int count = 1; count <= 2; count++) {
        writer.write("{\"value\":\"a\"}\n".getBytes(UTF_8));
        writer.flush();
        assertThat(cli.ok("consume " + topic + " -n " + count)).isEqualTo("a\n".repeat(count));
      }
    }
    assertThat(produce.get()).isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE"})
  void text_converts_what_windows_writes(String charset) {
    CommandRun run =
        run(
            "produce",
            WINDOWS.getBytes(Charset.forName(charset)),
            "--text --key-separator : --null NULL");

    assertThat(run.err()).isEmpty();
    assertThat(stored())
        .containsExactly("key=\"k1\" value=\"\u00e4\ud83d\ude00\"", "key=\"k2\" value=null");
  }

  @Test
  void truncated_utf_16_is_reported_with_its_line() {
    byte[] whole = "\ufeffa\nb".getBytes(UTF_16BE);

    assertThat(run("produce", Arrays.copyOf(whole, whole.length - 1), "--text").err())
        .contains("line 2 is not valid UTF-16; the 1 records before it were sent");
  }

  @Test
  void separators_take_escapes_and_other_backslashes_stay() {
    assertThat(produce("a\t1\n\n", "--key-separator \\t").exitCode()).isZero();
    assertThat(produce("b\\|2\n", "--key-separator \\|").exitCode()).isZero();

    assertThat(consume("--format key-value --key-separator \\x1f\\\\"))
        .isEqualTo("a\u001f\\1\nb\u001f\\2\n");
  }

  @Test
  void blank_lines_between_keyed_records_are_left_out() {
    assertThat(produce("a:1\n\nb:2\n", "--key-separator :").err()).isEmpty();
    assertThat(consume("")).isEqualTo("1\n2\n");
  }

  @Test
  void json_may_be_written_by_hand_and_gets_the_headers_of_the_options() {
    CommandRun run =
        produce(
            "\ufeff{\"key\":7,\"value\":{\"a\": [1.50]},\"headers\":{\"h\":\"1\"}}\r\n\n{\"value\":null}",
            "--json --header h=x=y --header empty");

    assertThat(run.err()).isEmpty();
    String added = "key=h value=\"x=y\", key=empty value=null]";
    assertThat(stored())
        .containsExactly(
            "key=\"7\" value=\"{\\\"a\\\": [1.50]}\" headers=[key=h value=\"1\", " + added,
            "key=null value=null headers=[" + added);
  }

  @Test
  void a_missing_partition_is_reported_unless_the_records_are_repartitioned() {
    String line = "{\"partition\":4,\"value\":\"x\"}\n";

    assertThat(produce(line, "--json").err())
        .contains("line 1 is for partition 4, but the partition count of " + topic + " is 1");
    assertThat(produce(line, "--json --repartition").exitCode()).isZero();
    assertThat(consume("")).isEqualTo("x\n");
  }

  @Test
  void a_bad_json_line_is_reported_with_its_place_and_earlier_lines_are_sent() {
    CommandRun run = produce("{\"value\":\"a\"}\n{\"value\" \"b\"}\n{\"value\":\"c\"}\n", "--json");

    assertThat(run.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(run.err())
        .isEqualTo(
            "tidelog produce: standard input line 2 is not valid JSON at column 10, expected an object"
                + " such as {\"key\":\"k\",\"value\":\"v\"}; the 1 records before it were sent\n");
    assertThat(consume("")).isEqualTo("a\n");
  }
}
