package io.tidelog.cli.testapi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidelog.cli.testapi.ServedTestApi.Response;
import io.tidelog.testclient.TestMemory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sending, reading and waiting over HTTP. The embedded broker's tests cover the shared rules. */
class TestApiRecordsTest {
  private static final Duration POLL = Duration.ofMillis(50);

  @TempDir static Path data;
  private static ServedTestApi node;

  @BeforeAll
  static void start() throws IOException {
    node =
        ServedTestApi.start(
            data,
            "offsets.topic.num.partitions=1",
            "group.initial.rebalance.delay.ms=0",
            "tidelog.registry.address=127.0.0.1:0");
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @BeforeEach
  void reset() {
    ok("/reset", "");
  }

  private static JsonNode ok(String path, String body) {
    Response response = node.post(path, body).join();
    assertThat(response.status()).as(response.error()).isEqualTo(200);
    return response.body();
  }

  private static String rejection(int status, String path, String body) {
    Response response = node.post(path, body).join();
    assertThat(response.status()).as(body).isEqualTo(status);
    return response.error();
  }

  private static KafkaConsumer<byte[], byte[]> billing(String topic) {
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers",
            ok("/faults/clear", "").path("bootstrapServers").asText(),
            "group.id",
            "billing",
            "enable.auto.commit",
            false);
    var consumer =
        new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    consumer.subscribe(List.of(topic));
    var assigned = node.post("/groups/await-assignment", "{'group':'billing'}");
    while (!assigned.isDone()) {
      consumer.poll(POLL);
    }
    assertThat(assigned.join().status()).isEqualTo(200);
    return consumer;
  }

  @Test
  void a_consumer_gets_the_bytes_that_were_sent_and_the_group_catches_up_with_its_commit() {
    byte[] value = new byte[900_000];
    new Random(1).nextBytes(value);
    long timestampMs = System.currentTimeMillis() - 5_000;
    ok("/topics", "{'name':'orders','partitions':3}");
    try (var consumer = billing("orders")) {
      JsonNode sent =
          ok(
              "/records/send",
              "{'topic':'orders','partition':2,'timestampMs':%d,'key':'','value':'%s','headers':[{'key':'h','value':'/w=='},{'key':'h'}]}"
                  .formatted(timestampMs, Base64.getEncoder().encodeToString(value)));

      List<ConsumerRecord<byte[], byte[]>> got = new ArrayList<>();
      while (got.isEmpty()) {
        consumer.poll(POLL).forEach(got::add);
      }
      assertThat(got.get(0).partition()).isEqualTo(2);
      assertThat(got.get(0).timestamp()).isEqualTo(timestampMs);
      assertThat(got.get(0).key()).isEmpty();
      assertThat(got.get(0).value()).isEqualTo(value);
      assertThat(got.get(0).headers().toArray())
          .extracting(header -> header.value())
          .containsExactly(new byte[] {-1}, null);
      assertThat(ok("/records/read", "{'topic':'orders'}").path("records")).containsExactly(sent);

      assertThat(rejection(417, "/groups/await-caught-up", "{'group':'billing','timeoutMs':0}"))
          .contains("It has not committed an offset");
      consumer.commitSync();
      ok("/groups/await-caught-up", "{'group':'billing'}");
      ok("/groups/await-caught-up", "{'group':'billing','topics':['orders']}");
      assertThat(rejection(400, "/groups/await-caught-up", "{'group':'billing','topics':[null]}"))
          .contains("topics");
    }
  }

  @Test
  void a_timeout_shows_what_the_broker_has_seen() {
    ok("/topics", "{'name':'orders'}");
    try (var consumer = billing("orders")) {
      assertThat(consumer.assignment()).hasSize(1);
      ok("/records/send", "{'topic':'ordrs'}");

      assertThat(rejection(417, "/records/await", "{'topic':'invoices','count':1,'timeoutMs':1}"))
          .contains(
              "for 1 record in topic invoices",
              "\nThe topic ordrs has records, and no client has read it.",
              "\nThe group billing has 1 member, and reads orders.")
          .doesNotContain("tidelog-test");
    }
  }

  @Test
  void waits_hold_up_no_other_request() {
    List<CompletableFuture<Response>> waits = new ArrayList<>();
    for (int i = 0; i < 40; i++) {
      waits.add(node.post("/records/await", "{'topic':'invoices','count':2}"));
    }
    ok("/records/send", "{'topic':'invoices'}");
    ok("/clock/advance", "{'ms':1000}");
    ok("/records/send", "{'topic':'invoices'}");

    assertThat(waits).allSatisfy(wait -> assertThat(wait.join().body().path("records")).hasSize(2));
  }

  @Test
  void sends_reads_and_waits_share_one_budget_and_give_it_back() {
    String large = "{'topic':'large','value':'%s'}".formatted("A".repeat(800_000));
    String headers = "{'key':''},".repeat(20_000);
    ok("/records/send", large);
    ok("/records/send", "{'topic':'headers','headers':[%s{'key':''}]}".formatted(headers));
    try (TestMemory.Claim others = TestMemory.OF_JVM.claim()) {
      await().ignoreExceptions().until(() -> leaveFree(others, 1_500_000));

      for (int i = 0; i < 4; i++) {
        await().until(() -> node.post("/records/read", "{'topic':'large'}").join().status() == 200);
      }
      assertThat(rejection(503, "/records/send", large)).contains("MiB, which is their limit");
      assertThat(rejection(503, "/records/await", "{'topic':'headers','count':2}"))
          .contains("MiB, which is their limit");
      ok("/records/send", "{'topic':'large'}");
    }
    ok("/records/read", "{'topic':'headers'}");
  }

  /** Fails while a finished request has not given its heap back yet. */
  private static boolean leaveFree(TestMemory.Claim claim, long bytes) {
    claim.add(TestMemory.OF_JVM.maxBytes());
    claim.add(-bytes);
    return true;
  }

  @Test
  void a_reset_ends_a_wait_and_keeps_the_addresses() {
    JsonNode before = ok("/faults/clear", "");
    var wait = node.post("/records/await", "{'topic':'invoices','count':1}");
    JsonNode after;
    do {
      after = ok("/reset", "");
    } while (!wait.isDone());

    assertThat(wait.join().error()).contains("was reset");
    assertThat(after.path("bootstrapServers").asText()).isEqualTo(node.bootstrap());
    assertThat(after.path("schemaRegistryUrl").asText())
        .startsWith("http://127.0.0.1:")
        .isEqualTo(before.path("schemaRegistryUrl").asText());
  }

  @Test
  void retention_by_append_time_counts_from_the_advanced_clock() {
    ok(
        "/topics",
        "{'name':'t','configs':{'retention.ms':'86400000','tidelog.retention.clock':'append'}}");
    ok("/clock/advance", "{'ms':172800000}");
    ok("/records/send", "{'topic':'t','value':'YQ=='}");

    ok("/clock/advance", "{'ms':82800000}");
    assertThat(ok("/records/read", "{'topic':'t'}").findValues("offset")).hasSize(1);
    ok("/clock/advance", "{'ms':7200000}");
    assertThat(ok("/records/read", "{'topic':'t'}").findValues("offset")).isEmpty();
  }

  @Test
  void a_topic_with_too_many_partitions_is_bad_input_and_not_a_timeout() {
    assertThat(rejection(400, "/topics", "{'name':'orders','partitions':20000}"))
        .contains("at most 10000 partitions");
  }

  @Test
  void a_whole_number_is_accepted_in_any_form() {
    long beforeMs = ok("/faults/clear", "").path("nowMs").asLong();
    ok("/clock/advance", "{'ms':691200000.0}");
    assertThat(ok("/clock/advance", "{'ms':8.64e7}").path("nowMs").asLong())
        .isGreaterThanOrEqualTo(beforeMs + Duration.ofDays(9).toMillis());
    assertThat(ok("/faults", "{'api':'Fetch','drop':true,'count':2.0}").path("pending").asInt())
        .isEqualTo(2);

    for (String ms : List.of("0.5", "1e30", "1e999999999999", "1.0000000000000000001")) {
      assertThat(rejection(400, "/clock/advance", "{'ms':" + ms + "}")).contains("whole number");
    }
  }

  @Test
  void bad_input_is_rejected_and_stores_nothing() {
    ok("/topics", "{'name':'orders','configs':{'max.message.bytes':'200'}}");
    Map.of(
            "{'value':'YQ=='}",
            "The field topic is required",
            "{'topic':'orders','value':'2 books!'}",
            "base64",
            "{'topic':'orders','partition':1}",
            "has 1 partition",
            "{'topic':'orders','timestampMs':-1}",
            "from 1970 on",
            "{'topic':'orders','headers':[null]}",
            "headers.key",
            "{'topic':'orders','headers':[{'value':''}]}",
            "headers.key",
            "{'topic':'or ders'}",
            "or ders",
            "{'topic':'orders','value':'%s'}".formatted("A".repeat(400)),
            "MESSAGE_TOO_LARGE")
        .forEach((body, text) -> assertThat(rejection(400, "/records/send", body)).contains(text));
    assertThat(rejection(400, "/topics", "{'name':'orders','partitions':2}"))
        .contains("it exists with 1");
    assertThat(rejection(400, "/topics", "{'name':'t','configs':{'retention':'1'}}"))
        .contains("retention");
    assertThat(rejection(400, "/records/read", "{'topic':'ordrs'}")).contains("orders");
    assertThat(rejection(400, "/records/await", "{'topic':'orders','count':1,'timeoutMs':-1}"))
        .contains("zero to one day");

    assertThat(ok("/records/read", "{'topic':'orders'}").path("records")).isEmpty();
  }
}
