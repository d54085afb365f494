package io.tidelog.console.bytes;

import static io.tidelog.console.bytes.Logs.bytes;
import static io.tidelog.console.bytes.Logs.column;
import static io.tidelog.console.bytes.Logs.ok;
import static io.tidelog.console.bytes.Logs.record;
import static io.tidelog.console.bytes.Logs.utf8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidelog.console.bytes.Fields.Field;
import io.tidelog.console.bytes.Playground.Draft;
import io.tidelog.console.bytes.Playground.DraftRecord;
import io.tidelog.console.testing.Response;
import io.tidelog.console.testing.TestConsole;
import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.ProduceResponse;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The playground builds the bytes that Kafka builds, and judges them as a running broker does. */
class PlaygroundTest {
  private static final String OPENING = "'records':[{'key':'user-42','value':'hello kafka'}]";
  private static final String MIXED =
      "'records':[{'key':'ключ','value':'a','timestamp':'5000','headers':[{'key':'h','value':'1'},"
          + "{'key':'','value':null}]},{'key':null,'value':'','timestamp':'10'},"
          + "{'key':'gone','value':null,'timestamp':'1700000000000'}]";
  private static final SimpleRecord[] MIXED_RECORDS = {
    new SimpleRecord(
        5000,
        utf8("ключ"),
        utf8("a"),
        new Header[] {new RecordHeader("h", utf8("1")), new RecordHeader("", null)}),
    record(10, null, ""),
    record(1_700_000_000_000L, "gone", null)
  };

  private static TestConsole console;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    console = TestConsole.start(directory, Map.of());
  }

  @AfterAll
  static void stop() throws IOException {
    console.close();
  }

  private static Response post(String fields) {
    return console.send("POST", "/api/playground", ("{" + fields + "}").replace('\'', '"'));
  }

  private static JsonNode view(String fields) {
    return ok(post(fields)).get("view");
  }

  @Test
  void the_opening_example_costs_61_plus_7_bytes() {
    JsonNode view = view(OPENING);

    SimpleRecord record = record(Playground.DEFAULT_TIMESTAMP, "user-42", "hello kafka");
    assertThat(bytes(view.get("stored")))
        .isEqualTo(bytes(MemoryRecords.withRecords(Compression.NONE, record)));
    assertThat(view.get("cost").toString())
        .isEqualTo(
            "{\"header\":61,\"framing\":7,\"keys\":7,\"values\":11,\"headers\":0,\"records\":1}");
    assertThat(column(view.get("checks"), "result")).containsOnly("PASSED");
  }

  @ParameterizedTest
  @ValueSource(strings = {"none", "gzip", "snappy", "lz4", "zstd"})
  void the_bytes_are_those_of_kafkas_producer(String codec) {
    JsonNode view =
        view(
            MIXED
                + ",'codec':'%s','producerId':'9007199254740993','producerEpoch':'3',"
                    .formatted(codec)
                + "'baseSequence':'17','transactional':true");

    assertThat(bytes(view.get("stored"))).isEqualTo(byKafka(Compression.of(codec).build()));
    assertThat(column(view.at("/stored/fields"), "value")).contains("9007199254740993");
    if (!codec.equals("none")) {
      byte[] plain = byKafka(Compression.NONE);
      assertThat(bytes(view.get("decompressed")))
          .isEqualTo(Arrays.copyOfRange(plain, 61, plain.length));
    }
  }

  private static byte[] byKafka(Compression compression) {
    return bytes(
        MemoryRecords.withTransactionalRecords(
            compression, (1L << 53) + 1, (short) 3, 17, MIXED_RECORDS));
  }

  /** With a recomputed CRC, a flip reaches the rules for the header and the records. */
  @ParameterizedTest
  @CsvSource({"none, false", "none, true", "gzip, true"})
  void every_flipped_bit_gets_the_verdict_of_a_running_broker(String codec, boolean fixCrc)
      throws Exception {
    String topic = "flips-" + codec + "-" + fixCrc;
    Logs.create(console, topic, Map.of());
    Set<String> errors = new HashSet<>();
    try (RawClient client = RawClient.connect("127.0.0.1:" + console.broker().port())) {
      int bits = 8 * flipped(codec, 0, false).view().stored().size();
      for (int bit = 0; bit < bits; bit++) {
        Playground.Result result = flipped(codec, bit, fixCrc);
        assertFieldsCover(result.view().stored());
        Playground.Verdict verdict = result.verdict();
        if (!verdict.dependsOnProducer()) {
          PartitionProduceResponse response = produce(client, topic, result.view().stored().hex());
          assertThat(verdict.code()).as("bit %d: %s", bit, verdict).isEqualTo(response.errorCode());
          if (!verdict.error().equals("INVALID_TIMESTAMP")) { // that message quotes the clock
            assertThat(verdict.message()).as("bit %d", bit).isEqualTo(response.errorMessage());
          }
          errors.add(verdict.error());
        }
      }
    }
    assertThat(errors).contains("NONE", "CORRUPT_MESSAGE", "INVALID_RECORD");
  }

  private static Playground.Result flipped(String codec, int bit, boolean fixCrc) {
    List<DraftRecord> records = List.of(new DraftRecord("user-42", "hello kafka", null, null));
    return Playground.run(
        new Draft(records, codec, null, null, null, null, List.of(bit), fixCrc, null, null),
        System.currentTimeMillis());
  }

  private static void assertFieldsCover(ByteView.Window window) {
    int next = 0;
    for (Field field : window.fields()) {
      assertThat(field.at()).isEqualTo(next);
      next += field.size();
    }
    assertThat(next).isEqualTo(window.size());
  }

  private static PartitionProduceResponse produce(RawClient client, String topic, String hex)
      throws IOException {
    short version = 9;
    MemoryRecords batch =
        MemoryRecords.readableRecords(ByteBuffer.wrap(HexFormat.of().parseHex(hex)));
    ProduceRequestData data = new ProduceRequestData().setAcks((short) 1).setTimeoutMs(30_000);
    data.topicData()
        .add(
            new TopicProduceData()
                .setName(topic)
                .setPartitionData(List.of(new PartitionProduceData().setRecords(batch))));
    ProduceResponse response =
        client.call(new ProduceRequest(data, version), ProduceResponse.class);
    return response.data().responses().iterator().next().partitionResponses().get(0);
  }

  @Test
  void a_large_batch_comes_in_windows() {
    JsonNode stored =
        view("'records':[{'value':'" + "x".repeat(5000) + "'}],'from':2500").get("stored");

    assertThat(stored.get("from").asInt()).isEqualTo(2048);
    assertThat(bytes(stored)).isEqualTo(utf8("x".repeat(1024)));
    assertThat(column(stored.get("fields"), "name")).containsExactly("value");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "'records':[] | at least one record",
        "'records':[null] | records must be a list",
        "'records':[{}],'codec':'brotli' | codec must be",
        "'records':[{'timestamp':'noon'}] | timestamp must be",
        "'records':[{}],'producerEpoch':'40000' | producerEpoch must be",
        "'records':[{'headers':[{}]}] | A header needs a key",
        "'records':[{}],'flips':[-1] | must be 0 or more",
      })
  void bad_input_gets_400_and_a_sentence(String fields, String sentence) {
    Response response = post(fields);

    assertThat(response.status()).isEqualTo(400);
    assertThat(response.json().get("error").asText()).contains(sentence).endsWith(".");
  }
}
