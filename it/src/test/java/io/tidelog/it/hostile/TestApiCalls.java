package io.tidelog.it.hostile;

import static io.tidelog.it.hostile.Extremes.pick;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.awaitility.Awaitility;

/** Sends the test API's largest legal requests, as many at once as it admits. */
final class TestApiCalls implements AutoCloseable {
  private static final int AT_ONCE = 64;
  private static final int BROKEN = -1;
  private static final String LOGIN =
      "Basic "
          + Base64.getEncoder()
              .encodeToString((Nodes.ADMIN + ":" + Nodes.PASSWORD).getBytes(UTF_8));
  private static final String MANY_HEADERS =
      "{'topic':'%s','headers':[" + "{'key':''},".repeat(49_000) + "{'key':''}]}";

  private enum Load {
    WAITS_FOR_LARGE_RECORDS,
    WAITS_FOR_MANY_HEADERS,
    WAITS_FOR_A_COMPRESSED_RECORD,
    READS,
    LARGEST_SENDS,
    LONG_NAMES,
    METADATA_FOR_MANY_NAMES
  }

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final Nodes.Node node;
  private final int port;
  private final Map<Integer, Integer> statuses = new ConcurrentSkipListMap<>();

  TestApiCalls(Nodes nodes, int port) throws Exception {
    this.node = nodes.all().getFirst();
    this.port = port;
    Map<String, String> large = Map.of("max.message.bytes", "16000000");
    try (Admin admin = Admin.create(nodes.client(Nodes.ADMIN))) {
      admin
          .createTopics(
              List.of(
                  new NewTopic("large", 1, (short) 1).configs(large),
                  new NewTopic("headers", 1, (short) 1),
                  new NewTopic("small", 1, (short) 1),
                  new NewTopic("compressed", 1, (short) 1)
                      .configs(
                          Map.of("max.message.bytes", "16000000", "compression.type", "zstd"))))
          .all()
          .get();
    }
    fill(60, record("large", 1 << 20));
    fill(20, MANY_HEADERS.formatted("headers"));
    fill(2, record("compressed", 11 << 20));
    assertThat(post("/records/read", 1, "{'topic':'large'}"))
        .as("the largest read")
        .containsExactly(200);
  }

  private static String record(String topic, int bytes) {
    return "{'topic':'%s','value':'%s'}".formatted(topic, "/".repeat(bytes / 3 * 4));
  }

  private void fill(int count, String record) {
    for (int i = 0; i < count; i++) {
      assertThat(post("/records/send", 1, record)).containsExactly(200);
    }
  }

  void round(int number, SplittableRandom random) throws IOException {
    String name = "x".repeat(1_000_000);
    switch (Load.values()[number % Load.values().length]) {
      case WAITS_FOR_LARGE_RECORDS -> await("large");
      case WAITS_FOR_MANY_HEADERS -> await("headers");
      case WAITS_FOR_A_COMPRESSED_RECORD -> await("compressed");
      case READS ->
          post(
              "/records/read",
              AT_ONCE / 4,
              "{'topic':'%s'}".formatted(pick(random, List.of("large", "headers", "compressed"))));
      // The topic rejects them, so the disk does not fill.
      case LARGEST_SENDS -> post("/records/send", AT_ONCE / 8, record("small", (12 << 20) - 1_000));
      case LONG_NAMES -> {
        post("/records/await", AT_ONCE, "{'topic':'%s','count':1,'timeoutMs':500}".formatted(name));
        post("/groups/await-caught-up", AT_ONCE, "{'group':'%s','timeoutMs':500}".formatted(name));
        post(
            "/groups/await-assignment",
            AT_ONCE,
            "{'group':'%swide-0','timeoutMs':500}".formatted(Extremes.PREFIX));
      }
      case METADATA_FOR_MANY_NAMES -> askForMissingTopics(number);
    }
  }

  private void await(String topic) {
    post(
        "/records/await", AT_ONCE, "{'topic':'%s','count':1000,'timeoutMs':1000}".formatted(topic));
  }

  /** The test API remembers for each client id which topics it has missed. */
  private void askForMissingTopics(int number) {
    var request = new MetadataRequestData().setAllowAutoTopicCreation(false);
    IntStream.range(0, 1_000)
        .forEach(
            i -> request.topics().add(new MetadataRequestTopic().setName("x".repeat(240) + i)));
    try (RawClient client = RawClient.connect(Nodes.loopback(node.broker()))) {
      client.logIn(Nodes.GUEST, Nodes.PASSWORD);
      for (int i = 0; i < 1_000; i++) {
        client.as(number + "-" + i).call(request);
      }
    } catch (IOException _) {
      // The node may close the connection for another client.
    }
  }

  /** Single quotes in the body stand for double quotes. Returns the statuses. */
  private List<Integer> post(String path, int atOnce, String body) {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://" + Nodes.loopback(port) + path))
            .header("Content-Type", "application/json")
            .header("Authorization", LOGIN)
            .timeout(Duration.ofMillis(Wire.PATIENT_MS))
            .POST(HttpRequest.BodyPublishers.ofByteArray(body.replace('\'', '"').getBytes(UTF_8)))
            .build();
    List<CompletableFuture<Integer>> sent =
        IntStream.range(0, atOnce)
            .mapToObj(_ ->
                http.sendAsync(request, HttpResponse.BodyHandlers.discarding())
                    .handle((response, _) -> response == null ? BROKEN : response.statusCode()))
            .toList();
    List<Integer> all = sent.stream().map(CompletableFuture::join).toList();
    all.forEach(status -> statuses.merge(status, 1, Integer::sum));
    return all;
  }

  int rounds() {
    return Load.values().length;
  }

  /** All heap must be free again, so that the largest read fits. */
  void check() {
    System.out.printf("HOSTILE test API: statuses %s%n", statuses);
    assertThat(statuses).containsKeys(200, 417, 503).doesNotContainKey(500);
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> post("/records/read", 1, "{'topic':'large'}").contains(200));
  }

  @Override
  public void close() {
    http.shutdownNow();
  }
}
