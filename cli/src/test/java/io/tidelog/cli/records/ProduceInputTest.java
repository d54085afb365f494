package io.tidelog.cli.records;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.cli.CommandRun;
import io.tidelog.cli.terminal.ExitCode;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ProduceInputTest {
  private static final String WINDOWS = "\ufeffk1:\u00e4\ud83d\ude00\r\nk2:NULL\r\n\r\n";
  private static final AtomicLong TOPICS = new AtomicLong();

  @TempDir static Path data;
  private static Broker broker;

  private final String topic = "t" + TOPICS.incrementAndGet();

  @BeforeAll
  static void start() throws Exception {
    broker = Broker.start(BrokerSettings.embedded(data));
  }

  @AfterAll
  static void stop() throws Exception {
    broker.close();
  }

  private CommandRun run(String command, byte[] input, String options) {
    String line = "%s %s --bootstrap-server 127.0.0.1:%d %s";
    return CommandRun.withInput(
        input, line.formatted(command, topic, broker.port(), options).strip().split(" "));
  }

  private CommandRun produce(String input, String options) {
    return run("produce", input.getBytes(UTF_8), options);
  }

  private String consume(String options) {
    return run("consume", new byte[0], "--exit-at-end --client fetch.max.wait.ms=10 " + options)
        .out();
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
  void a_later_tombstone_that_crlf_spoils_gets_the_warning() {
    assertThat(produce("k1:a\nk2:NULL\r\n", "--key-separator : --null NULL").err())
        .contains("line 2 ends in CRLF, so its value is not null");
  }

  @Test
  void utf_16_gets_the_warning() {
    assertThat(run("produce", "\ufeffa\n".getBytes(UTF_16LE), "").err())
        .contains("is UTF-16", "--text");
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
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
  void a_blank_line_before_another_record_still_fails() {
    CommandRun run = produce("a:1\n\nb:2\n", "--key-separator :");

    assertThat(run.err()).contains("line 2 has no \":\"");
    assertThat(run.exitCode()).isEqualTo(ExitCode.FAILED);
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
            "tidelog produce: standard input line 2 is not valid JSON at column 10, expected one object"
                + " per line such as {\"key\":\"k\",\"value\":\"v\"}; the 1 records before it were sent\n");
    assertThat(consume("")).isEqualTo("a\n");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          [1]                                    | is not a JSON object
          {}                                     | has no value
          {"value":"a"                           | is not valid JSON
          {"value":"a","headers":[               | is not valid JSON
          {"value":"a"} {"value":"b"}            | more than one JSON value
          {"value":"a","value":"b"}              | repeats a field
          {"value":"a","valueBase64":"YQ=="}     | has both value and valueBase64
          {"valeu":"a"}                          | unknown field "valeu"
          {"valueBase64":"?"}                    | expected a Base64 string
          {"value":"\\ud800"}                    | unpaired surrogate
          {"value":"a","partition":4294967296}   | expected a partition number
          {"value":"a","timestamp":"today"}      | expected milliseconds
          {"value":"a","headers":[{"value":""}]} | invalid field headers
          """)
  void invalid_json_is_rejected_with_the_accepted_form(String line, String message) {
    assertThatThrownBy(() -> JsonFormat.parse(line.getBytes(UTF_8)))
        .isInstanceOf(InvalidLineException.class)
        .hasMessageContaining(message);
  }
}
