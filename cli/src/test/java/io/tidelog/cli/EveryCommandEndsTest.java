package io.tidelog.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Runs all commands that connect at once, with {@code --timeout 1}. */
class EveryCommandEndsTest {
  /** Below the default timeouts of Kafka's clients, which a command must not fall back to. */
  private static final int HUNG_SECONDS = 25;

  /** DIR is the test's directory, NEW a new path in it, and URL an HTTP server that is silent. */
  private static final List<String> COMMANDS =
      """
      topics list
      topics create new
      topics describe orders
      topics alter orders --partitions 9
      topics delete other
      topics delete-records orders --before end --execute
      produce orders
      produce orders --acks 1
      produce missing
      produce orders --encode
      consume orders --exit-at-end
      consume orders --tail 1 --exit-at-end
      consume orders --group readers --exit-at-end
      consume orders --group followers --idle-timeout 3s
      consume orders --share-group workers --idle-timeout 3s
      groups list
      groups describe billing
      groups reset billing --to beginning --execute
      groups delete billing --execute
      groups in-flight workers
      groups replay billing --from-topic orders --execute
      clients
      configs describe --topic orders
      configs set --topic orders retention.ms=1d
      configs unset --topic orders segment.ms
      transactions list
      transactions abort --transactional-id payments --execute
      transactions commit --topic orders --partition 0 --start-offset 0 --execute
      schemas list --registry URL
      schemas get --id 1 --registry URL
      schemas register orders DIR/schema.avsc --registry URL
      schemas check orders DIR/schema.avsc --registry URL
      schemas delete orders --execute --registry URL
      schemas inspect
      schemas take-over --execute --registry URL
      users list
      users add alice --password secret
      users delete alice --execute
      acls list
      acls add --user alice --producer --topic orders
      acls remove --user alice --execute
      quotas list
      quotas set --user alice producer_byte_rate=1000
      quotas delete --user alice --execute
      tokens create
      tokens list
      tokens renew id
      tokens expire id
      cluster describe
      cluster features
      cluster features --disable share-groups
      cluster can-stop 1
      cluster add-node 4 --broker-wait 1 --execute
      cluster remove-node 3 --broker-wait 1 --execute
      cluster replace-disk 3 --broker-wait 1 --execute
      cluster elect-leaders --execute
      cluster rebalance --replication-factor 2 --broker-wait 1 --execute
      cluster drain 3 --broker-wait 1 --execute
      cluster cancel-moves --execute
      cluster accept-reused --execute
      cluster give-up orders --partition 0 --execute
      cluster relist-remote --execute
      health
      backup status
      backup verify DIR/backup
      backup create NEW
      restore DIR/backup --topic orders --as restored --execute
      clone NEW
      explain group billing
      explain retention orders-0
      explain compaction orders-0
      explain lso orders
      explain offset orders-0 0
      test advance 1s --url URL
      test clear --url URL
      test delay Fetch 1s --url URL
      test disconnect --url URL
      test drop Fetch --url URL
      test fail Fetch NOT_LEADER_OR_FOLLOWER --url URL
      test faults --url URL
      test fill-disk --url URL
      test free-disk --url URL
      test pause --url URL
      test reset --url URL
      test resume --url URL
      """
          .lines()
          .toList();

  /** It runs until it is stopped, and reports what it waits for. */
  private static final String SERVER = "schemas serve";

  /** It saves an address. */
  private static final String OFFLINE = "profiles set";

  @TempDir static Path directory;

  private static RunningCommand serve;
  private static String single;
  private static String testApi;

  @BeforeAll
  static void backUpATopic() throws IOException {
    Files.writeString(directory.resolve("schema.avsc"), "\"string\"");
    String api = "127.0.0.1:" + Ports.free();
    serve =
        RunningCommand.start(
            "serve", "--listen=127.0.0.1:0", "--test-api=" + api, "--data=" + directory + "/one");
    single = " -b " + serve.nextLine().replaceFirst(".* at ([^,]*),.*", "$1");
    testApi = " --url http://" + api;
    succeed("produce orders" + single);
    succeed("backup create DIR/backup" + single);
  }

  @AfterAll
  static void stop() {
    serve.close();
  }

  @Test
  void every_command_that_connects_is_listed() {
    CommandLine program =
        Program.commandLine(Streams.ofProcess(Streams.ErrorOutput.REDIRECTED), action -> {});

    assertThat(connecting(program))
        .hasSizeGreaterThan(60)
        .filteredOn(name -> !name.equals(SERVER) && !name.equals(OFFLINE))
        .allSatisfy(
            name -> assertThat(COMMANDS).anyMatch(line -> (line + " ").startsWith(name + " ")));
  }

  private static Stream<String> connecting(CommandLine command) {
    var spec = command.getCommandSpec();
    return Stream.of("--bootstrap-server", "--url").anyMatch(spec.optionsMap()::containsKey)
        ? Stream.of(spec.qualifiedName().substring("tidelog ".length()))
        : command.getSubcommands().values().stream().flatMap(EveryCommandEndsTest::connecting);
  }

  @Test
  void a_producer_fails_without_a_producer_id_but_not_while_it_progresses() throws IOException {
    succeed("test fail InitProducerId COORDINATOR_LOAD_IN_PROGRESS --count 9999" + testApi);
    succeed("test delay Produce 700ms --count 10" + testApi);
    succeed(
        "test fail ShareGroupHeartbeat COORDINATOR_LOAD_IN_PROGRESS --group late --count 9999"
            + testApi);
    Files.writeString(directory.resolve("batches"), ("x".repeat(20_000) + "\n").repeat(200));
    String batches = "produce orders DIR/batches";
    String unassigned = "consume orders --share-group late --idle-timeout 5s";
    // Each record takes a request, and the last one waits for more than twice the timeout.
    Files.writeString(directory.resolve("large"), ("x".repeat(20_000) + "\n").repeat(10));
    String slow =
        "produce orders DIR/large --acks 1 --client batch.size=16384 --client max.in.flight.requests.per.connection=1";

    Map<String, CommandRun> runs =
        runAll(
            List.of(
                slow, batches, unassigned, "restore DIR/backup --topic orders --as new --execute"),
            single.strip() + " --timeout 3");

    assertThat(runs.get(batches).err()).containsPattern("line 1\\b");
    assertThat(runs.remove(unassigned).err()).contains("assigned no partitions yet");
    assertThat(runs.remove(slow))
        .extracting(CommandRun::exitCode, CommandRun::err)
        .containsExactly(0, "");
    assertThat(runs)
        .allSatisfy((line, run) -> {
          assertThat(run.err()).contains("no acknowledgement within 3,000 ms", "tidelog health");
          assertThat(run.exitCode()).isEqualTo(3);
        });
  }

  /** With TLS, no probe stands between the address and Kafka's clients. */
  @ParameterizedTest
  @ValueSource(strings = {"PLAINTEXT", "SSL"})
  void every_command_fails_at_a_silent_address(String protocol) throws IOException {
    try (ServerSocket silent = silent()) {
      String options = "-b 127.0.0.1:%d --client security.protocol=%s --timeout 1";

      assertThat(runAll(COMMANDS, options.formatted(silent.getLocalPort(), protocol)))
          .allSatisfy((line, run) -> {
            assertThat(run.out() + run.err())
                .as(line)
                .containsPattern("(?i)no response|timed out|timeout expired|do not respond");
            assertThat(run.exitCode())
                .as(line + ": " + run.err())
                .isIn(line.matches(".*(can-stop|--encode).*") ? List.of(1, 3) : List.of(3));
          });
    }
  }

  @Test
  @Tag("long")
  void every_command_ends_without_a_quorum(@TempDir Path data) throws Exception {
    int port = Ports.firstOfFree(5);
    List<Broker> nodes = startCluster(data, port);
    try {
      String broker = "-b 127.0.0.1:" + port;
      succeed("topics create orders --partitions 3 --replication-factor 3 " + broker);
      succeed("topics create other " + broker);
      succeed("produce orders --acks 1 -p 0 " + broker);
      succeed("consume orders --group billing --count 1 " + broker);
      // The quorum is lost first, so it cannot fence the brokers.
      nodes.get(3).closeWithoutHandover();
      nodes.get(1).closeWithoutHandover();
      nodes.get(2).closeWithoutHandover();

      assertThat(run("cluster elect-leaders " + broker).err())
          .contains("leaders that do not respond: broker(s) [2, 3]");
      assertThat(run("backup status " + broker).err()).contains("broker(s) [2, 3]");
      // What the last node knows by itself may succeed.
      assertThat(runAll(COMMANDS, broker + " --timeout 1"))
          .allSatisfy((line, run) -> {
            // The backup is of another cluster.
            assertThat(run.exitCode() == 2)
                .as(line + ": " + run.err())
                .isEqualTo(line.startsWith("backup verify"));
            assertThat(run.err()).as(line).doesNotContain("internal error");
            if (run.exitCode() != 0) {
              assertThat(run.out() + run.err()).as(line).isNotBlank();
            }
          });
    } finally {
      for (Broker node : nodes) {
        node.closeWithoutHandover();
      }
    }
  }

  @Test
  @Tag("long")
  void an_election_names_the_partition_of_a_fenced_broker(@TempDir Path data) throws Exception {
    int port = Ports.firstOfFree(5);
    List<Broker> nodes = startCluster(data, port);
    try {
      String broker = "-b 127.0.0.1:" + port;
      succeed("topics create orders --partitions 3 --replication-factor 3 " + broker);
      nodes.get(1).close();

      await()
          .atMost(HUNG_SECONDS, TimeUnit.SECONDS)
          .untilAsserted(() ->
              assertThat(run("cluster elect-leaders " + broker).err())
                  .containsPattern("replica of orders-\\d is not in sync, so it cannot lead"));
    } finally {
      for (Broker node : nodes) {
        node.closeWithoutHandover();
      }
    }
  }

  /** Nodes 1, 2 and 3 are brokers. The voters are node 1 and the last node, which is no broker. */
  private static List<Broker> startCluster(Path data, int port) {
    String broker = "PLAINTEXT://127.0.0.1:";
    String controller = "CONTROLLER://127.0.0.1:";
    String voters = "1@127.0.0.1:%d,9@127.0.0.1:%d".formatted(port + 3, port + 4);
    String both = broker + port + "," + controller + (port + 3);
    return List.of(
            onThread(() -> start(data, 1, "broker,controller", both, voters)),
            onThread(() -> start(data, 2, "broker", broker + (port + 1), voters)),
            onThread(() -> start(data, 3, "broker", broker + (port + 2), voters)),
            onThread(() -> start(data, 9, "controller", controller + (port + 4), voters)))
        .stream()
        .map(CompletableFuture::join)
        .toList();
  }

  private static Broker start(Path data, int id, String roles, String listeners, String voters) {
    Map<String, String> settings = new HashMap<>();
    settings.put("process.roles", roles);
    settings.put("node.id", "" + id);
    settings.put("cluster.id", "MkU3OEVBNTcwNTJENDM2Qk");
    settings.put("log.dirs", data + "/node-" + id);
    settings.put("controller.listener.names", "CONTROLLER");
    settings.put(
        "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    settings.put("super.users", "User:ANONYMOUS");
    settings.put("listeners", listeners);
    settings.put("controller.quorum.voters", voters);
    try {
      return Broker.start(BrokerSettings.of(settings));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The kernel accepts its connections. */
  private static ServerSocket silent() throws IOException {
    return new ServerSocket(0, 4096, InetAddress.getLoopbackAddress());
  }

  private static Map<String, CommandRun> runAll(List<String> lines, String options)
      throws IOException {
    try (ServerSocket http = silent()) {
      Map<String, CompletableFuture<CommandRun>> running = new TreeMap<>();
      for (String line : lines) {
        String whole =
            line.replace("URL", "http://127.0.0.1:" + http.getLocalPort())
                    .replace("NEW", "DIR/" + Files.createTempDirectory(directory, "").getFileName())
                + (line.startsWith("test ") ? " --timeout 1" : " " + options);
        running.put(line, onThread(() -> run(whole)));
      }
      CompletableFuture.allOf(running.values().toArray(CompletableFuture<?>[]::new))
          .completeOnTimeout(null, HUNG_SECONDS, TimeUnit.SECONDS)
          .join();
      assertThat(lines).filteredOn(line -> !running.get(line).isDone()).as("hung").isEmpty();
      Map<String, CommandRun> runs = new TreeMap<>();
      running.forEach((line, run) -> runs.put(line, run.join()));
      return runs;
    }
  }

  private static <T> CompletableFuture<T> onThread(Supplier<T> work) {
    return CompletableFuture.supplyAsync(
        work,
        task -> {
          Thread thread = new Thread(task);
          thread.setDaemon(true);
          thread.start();
        });
  }

  private static CommandRun run(String line) {
    return CommandRun.withInput(
        "1\n".getBytes(UTF_8),
        Stream.of(line.split(" "))
            .map(word -> word.replace("DIR", directory.toString()))
            .toArray(String[]::new));
  }

  private static void succeed(String line) {
    CommandRun run = run(line);
    assertThat(run.exitCode()).as(run.err()).isZero();
  }
}
