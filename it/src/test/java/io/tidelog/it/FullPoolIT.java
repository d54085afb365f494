package io.tidelog.it;

import static io.tidelog.it.LimitClient.batch;
import static io.tidelog.it.LimitClient.fetch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.InitProducerIdResponse;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The pool for stored state, in a broker process with a small heap and the default limits. */
@Tag("long")
class FullPoolIT {
  private static final int SMALL_HEAP_MIB = 128;
  private static final int WIDE = 100;
  private static final long IDLE_BYTES = 20 << 20;

  /** For each byte that a kind takes. */
  private static final double LEAST_CHARGE = 0.9;

  private static final Pattern HISTOGRAM_ROW =
      Pattern.compile("(?m)^ *\\d+: +\\d+ +(\\d+) +(\\S+)");
  private static final Set<Errors> REJECTIONS =
      Set.of(Errors.POLICY_VIOLATION, Errors.GROUP_MAX_SIZE_REACHED);

  @TempDir Path directory;
  private final HttpClient http = HttpClient.newHttpClient();
  private BrokerProcess broker;
  private LimitClient client;
  private int metricsPort;
  private int registryPort;
  private int serial;

  private interface Step {
    Errors run(String newName) throws Exception;
  }

  /**
   * @param steps how many add 1 to 8 MiB. New threads and the samples for the lag add up to 200 KiB
   *     meanwhile, so a kind needs more if its charge is tight.
   */
  private record Kind(String name, int steps, Step step) {}

  private interface Commit {
    Errors run(String group, int partitions, String metadata) throws IOException;
  }

  private List<Kind> kinds(Commit commit) {
    return List.of(
        new Kind("transactional ids", 20_000, name -> client.init(name).error()),
        new Kind("open transactions", 4_000, this::openTransaction),
        new Kind("groups", 1_500, name -> commit.run(name, 1, "")),
        new Kind("offsets", 200, name -> commit.run(name, WIDE, "")),
        new Kind("offsets with metadata", 80, name -> commit.run(name, WIDE, "m".repeat(64))),
        new Kind("classic members", 400, name -> client.joinAndSync(name, 2_000)),
        new Kind("consumer members", 100, name -> client.subscribe(name, List.of("wide"))),
        new Kind("producer states", 120, name -> newProducer()),
        new Kind("partitions", 30, name -> client.create(name, 20)),
        new Kind("configs", 400, name -> client.configure(name, 1_000)),
        new Kind("schemas", 100, this::register));
  }

  private Errors run(Kind kind) throws Exception {
    return kind.step.run("application-" + serial++);
  }

  private Errors openTransaction(String id) throws IOException {
    InitProducerIdResponse granted = client.init(id);
    return granted.error() == Errors.NONE ? client.addPartitions(id, granted, 5) : granted.error();
  }

  /** The second batch gives a state its full size. */
  private Errors newProducer() throws IOException {
    client.produce("wide", WIDE, batch(10_000_000L + serial, 0));
    return Errors.forCode(client.produce("wide", WIDE, batch(10_000_000L + serial, 1)).errorCode());
  }

  private Errors roll() throws IOException {
    SimpleRecord record = new SimpleRecord(System.currentTimeMillis() + 2L * serial, new byte[1]);
    return Errors.forCode(
        client
            .produce("rolling", 20, MemoryRecords.withRecords(Compression.NONE, record))
            .errorCode());
  }

  private Errors register(String subject) throws Exception {
    String schema =
        "{'type':'fixed','name':'F%d','size':1,'doc':'%s'}".formatted(serial, "d".repeat(15_000));
    HttpResponse<String> response =
        http.send(
            HttpRequest.newBuilder(
                    URI.create(
                        "http://127.0.0.1:" + registryPort + "/subjects/" + subject + "/versions"))
                .header("Content-Type", "application/json")
                .POST(
                    HttpRequest.BodyPublishers.ofString(
                        "{\"schema\":\"" + schema.replace("'", "\\\"") + "\"}"))
                .build(),
            HttpResponse.BodyHandlers.ofString());
    if (response.statusCode() == 200) {
      return Errors.NONE;
    }
    assertThat(response.body()).contains("tidelog.max.state.bytes", "schema_bytes");
    return Errors.POLICY_VIOLATION;
  }

  private void start(int heapMiB, String... settings) throws Exception {
    metricsPort = Ports.free();
    registryPort = Ports.free();
    Stream<String> common =
        Stream.of(
            "group.initial.rebalance.delay.ms=0",
            "group.consumer.session.timeout.ms=600000",
            "group.consumer.max.session.timeout.ms=600000",
            "tidelog.transaction.sync.enable=false",
            "tidelog.max.open.segments=256",
            "tidelog.metrics.address=127.0.0.1:" + metricsPort,
            "tidelog.registry.address=127.0.0.1:" + registryPort);
    broker =
        BrokerProcess.start(
            BrokerProcess.Options.of(directory.resolve("data"))
                .withJvm(
                    "-Xmx" + heapMiB + "m",
                    "-XX:+UseSerialGC",
                    "-XX:NewRatio=9",
                    "-XX:MarkSweepDeadRatio=0",
                    "-XX:+ExitOnOutOfMemoryError",
                    "-XX:TieredStopAtLevel=1")
                .with(Stream.concat(common, Stream.of(settings)).toArray(String[]::new)));
    client = new LimitClient(broker.port());
    for (int type = 0; type < 2; type++) {
      awaitSuccess(new FindCoordinatorRequestData().setKey("any").setKeyType((byte) type), 3);
    }
    awaitSuccess(new ListGroupsRequestData(), 4);
    awaitSuccess(new ListTransactionsRequestData().setStateFilters(List.of("Ongoing")), 0);
  }

  private void awaitSuccess(ApiMessage request, int version) {
    await()
        .atMost(Duration.ofMinutes(2))
        .until(() -> client.error(request, version) == Errors.NONE);
  }

  private void startWithTopics(int heapMiB, String... settings) throws Exception {
    start(heapMiB, settings);
    assertThat(client.create("wide", WIDE)).isEqualTo(Errors.NONE);
    assertThat(client.create("rolling", 20, "segment.ms", "1")).isEqualTo(Errors.NONE);
  }

  @AfterEach
  void kill() throws Exception {
    client.close();
    broker.kill();
  }

  private long metric(String name, String limit) throws Exception {
    String prefix = "tidelog_limit_%s{limit=\"%s\"} ".formatted(name, limit);
    return http.send(
            HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + metricsPort + "/metrics"))
                .build(),
            HttpResponse.BodyHandlers.ofString())
        .body()
        .lines()
        .filter(line -> line.startsWith(prefix))
        .mapToLong(line -> (long) Double.parseDouble(line.substring(prefix.length())))
        .findFirst()
        .orElseThrow();
  }

  /** The reachable bytes by class. */
  private record Heap(Map<String, Long> classes) {
    long bytes() {
      return classes.values().stream().mapToLong(Long::longValue).sum();
    }

    List<Map.Entry<String, Long>> largestGrowthSince(Heap before) {
      Map<String, Long> growth = new HashMap<>(classes);
      before.classes.forEach((name, bytes) -> growth.merge(name, -bytes, Long::sum));
      return growth.entrySet().stream()
          .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
          .limit(12)
          .toList();
    }
  }

  /** One reading can include the temporary objects of a task that runs in the background. */
  private Heap liveHeap() throws IOException {
    return Collections.min(List.of(readHeap(), readHeap()), Comparator.comparingLong(Heap::bytes));
  }

  private Heap readHeap() throws IOException {
    Process jcmd =
        new ProcessBuilder(
                System.getProperty("java.home") + "/bin/jcmd",
                "" + broker.pid(),
                "GC.class_histogram")
            .start();
    String table = new String(jcmd.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    Map<String, Long> classes =
        HISTOGRAM_ROW
            .matcher(table)
            .results()
            .collect(
                Collectors.toMap(
                    row -> row.group(2), row -> Long.parseLong(row.group(1)), Long::sum));
    assertThat(classes).as(table.lines().findFirst().orElse("")).containsKey("java.lang.String");
    return new Heap(classes);
  }

  @Test
  void each_kind_is_charged_about_the_heap_that_it_takes() throws Exception {
    // Each coordinator then keeps one write buffer from its first write on. In a smaller heap it
    // allocates 512 KiB for each batch, and a reading may or may not include the last ones.
    startWithTopics(
        256, "offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1");
    // The history of a followed group is outside the pool too, and appears up to 10 s later.
    List<Kind> kinds = new ArrayList<>(kinds(client::commitUnfollowed));
    kinds.add(new Kind("segments", 400, name -> roll()));
    kinds.add(
        new Kind(
            "fetch sessions",
            50,
            name -> client.error(fetch("wide", WIDE, 0).setSessionEpoch(0), 11)));
    // Groups with members are always followed, so no other kind may come after them.
    kinds.sort(Comparator.comparing(kind -> kind.name.endsWith(" members")));
    SoftAssertions all = new SoftAssertions();
    for (Kind kind : kinds) {
      run(kind); // Loads its classes.
      long charged = -metric("used", "state_bytes");
      Heap before = liveHeap();
      for (int i = 0; i < kind.steps; i++) {
        assertThat(run(kind)).as(kind.name).isEqualTo(Errors.NONE);
      }
      Heap after = liveHeap();
      long taken = after.bytes() - before.bytes();
      charged += metric("used", "state_bytes");
      System.out.printf(
          "%s: a step takes %d bytes, and is charged %d%n",
          kind.name, taken / kind.steps, charged / kind.steps);
      all.assertThat((double) charged / taken)
          .as("%s, with the growth %s", kind.name, after.largestGrowthSince(before))
          .isBetween(LEAST_CHARGE, 3.0);
    }
    all.assertAll();
  }

  /** With one kind first, the others get their floors beyond the pool. */
  @ParameterizedTest
  @ValueSource(strings = {"none", "offsets"})
  void with_every_kind_full_existing_clients_go_on_also_after_a_kill(String first)
      throws Exception {
    startWithTopics(SMALL_HEAP_MIB);
    goOn(0);
    fill(kinds(client::commit).stream().filter(kind -> kind.name.equals(first)).toList());
    fill(kinds(client::commit));
    while (metric("rejections_total", "segments") == 0) {
      serial++;
      assertThat(roll()).isEqualTo(Errors.NONE);
    }
    long pool = metric("max", "state_bytes");
    long charged = metric("used", "state_bytes");
    assertThat(charged).isBetween(pool * 9 / 10, pool * 9 / 8);
    long ids = metric("used", "transactional_ids");
    long offsets = metric("used", "committed_offset_bytes");
    long live = liveHeap().bytes();
    System.out.printf("A pool of %d MiB is full, and %d MiB are live%n", pool >> 20, live >> 20);
    assertThat(live).isLessThan((long) (Math.max(pool, charged) / LEAST_CHARGE) + IDLE_BYTES);
    goOn(1);

    kill();
    start(SMALL_HEAP_MIB);

    goOn(2);
    assertThat(metric("used", "transactional_ids")).isEqualTo(ids);
    assertThat(metric("used", "committed_offset_bytes")).isEqualTo(offsets);
    assertThat(liveHeap().bytes()).isLessThan(pool + IDLE_BYTES);
  }

  private void goOn(int sequence) throws IOException {
    assertThat(client.produce("wide", 1, batch(9_000_000, sequence)).errorCode()).isZero();
    assertThat(client.commit("existing", WIDE, "")).isEqualTo(Errors.NONE);
    assertThat(client.init("existing").error()).isEqualTo(Errors.NONE);
  }

  /** Adds to the kinds in turn until each is rejected. */
  private void fill(List<Kind> kinds) throws Exception {
    List<Kind> open = new ArrayList<>(kinds);
    while (!open.isEmpty()) {
      for (Kind kind : List.copyOf(open)) {
        for (int i = 0; i < kind.steps / 10 && open.contains(kind); i++) {
          Errors error = run(kind);
          if (error != Errors.NONE) {
            assertThat(error).as(kind.name).isIn(REJECTIONS);
            open.remove(kind);
          }
        }
      }
    }
  }
}
