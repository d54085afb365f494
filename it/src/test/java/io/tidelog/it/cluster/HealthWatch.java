package io.tidelog.it.cluster;

import static io.tidelog.it.cluster.ClusterPartition.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.apache.kafka.common.internals.Topic.GROUP_METADATA_TOPIC_NAME;
import static org.apache.kafka.common.internals.Topic.SHARE_GROUP_STATE_TOPIC_NAME;
import static org.apache.kafka.common.internals.Topic.TRANSACTION_STATE_TOPIC_NAME;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidelog.cli.Tidelog;
import io.tidelog.cli.terminal.Streams;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/**
 * Checks that {@code tidelog health} agrees with the clients of a test, whichever node it asks:
 *
 * <ul>
 *   <li>If a client or the backup makes no progress for 30 s, a finding in that time names one of
 *       its partitions or a cause. A client needs some time after a fault, so the 30 s begin again
 *       with each such finding.
 *   <li>If a consumer has {@link #skipped} an acknowledged record, a finding names the partition.
 *   <li>When {@link #awaitWell all is well again}, no finding remains.
 * </ul>
 *
 * It runs the command only while a client waits. {@link #close} throws the disagreements, so they
 * also show in a test that fails for another reason.
 */
public final class HealthWatch implements AutoCloseable {
  static final Duration STALL_LIMIT = Duration.ofSeconds(30);

  /** The findings that explain why any client waits. */
  private static final Set<String> CAUSES =
      Set.of(
          "no-broker",
          "broker-down",
          "metadata-stale",
          "no-controller",
          "disk-failed",
          "disk-full");

  /** The launcher of another build, whose command is then checked. */
  private static final String OTHER_BUILD = System.getProperty("health.launcher");

  /** In place of a finding, when no bootstrap address responds. */
  static final String UNREACHABLE = "no-broker";

  /** They describe the machine or the test's setup, and stop no client. */
  private static final Set<String> STANDING =
      Set.of("disk-nearly-full", "loop-blocked", "quorum-at-risk", "sync-slow", "too-few-replicas");

  private static final List<String> COORDINATORS =
      List.of(
          GROUP_METADATA_TOPIC_NAME, TRANSACTION_STATE_TOPIC_NAME, SHARE_GROUP_STATE_TOPIC_NAME);

  /** A row of the command's output that reports a problem. */
  public record Finding(String check, String kind, String detail) {
    /** Whether the detail has a partition's name that matches this expression. */
    private boolean names(String partition) {
      return Pattern.compile("(?<![\\w.-])" + partition + "(?![\\w-])").matcher(detail).find();
    }
  }

  private static final class Client {
    private final String name;
    private final List<String> topics;
    private final String check;
    private final BooleanSupplier hasWork;
    private final Callable<Long> progress;
    private long steps = Long.MIN_VALUE;
    private long waitingSinceNanos;

    /** By the address that health was given. */
    private final Map<String, Long> explainedNanos = new HashMap<>();

    Client(
        String name,
        List<String> topics,
        String check,
        BooleanSupplier hasWork,
        Callable<Long> progress) {
      this.name = name;
      this.topics = Stream.concat(topics.stream(), COORDINATORS.stream()).toList();
      this.check = check;
      this.hasWork = hasWork;
      this.progress = progress;
    }

    boolean waits() {
      long before = steps;
      try {
        steps = progress.call();
      } catch (Exception unreachable) {
        // That is no progress.
      }
      return steps == before && hasWork.getAsBoolean();
    }

    boolean isExplainedBy(Finding finding) {
      return CAUSES.contains(finding.kind)
          || finding.check.equals(check)
          || topics.stream().anyMatch(topic -> finding.names(Pattern.quote(topic) + "-\\d+"));
    }
  }

  private final String bootstrap;
  private final Function<String, List<Finding>> health;
  private final LongSupplier nanos;
  private final long limitNanos;
  private final List<Client> clients = new CopyOnWriteArrayList<>();
  private final List<String> disagreements = new CopyOnWriteArrayList<>();
  private final CountDownLatch closed = new CountDownLatch(1);

  /** Starts no thread; the caller calls {@link #sample}. */
  HealthWatch(
      String bootstrap,
      Function<String, List<Finding>> health,
      LongSupplier nanos,
      Duration limit) {
    this.bootstrap = bootstrap;
    this.health = health;
    this.nanos = nanos;
    this.limitNanos = limit.toNanos();
  }

  /** Watches in a thread of its own. */
  public static HealthWatch start(String bootstrap) {
    return start(bootstrap, STALL_LIMIT);
  }

  static HealthWatch start(String bootstrap, Duration limit) {
    HealthWatch watch =
        new HealthWatch(bootstrap, HealthWatch::findingsOf, System::nanoTime, limit);
    Thread thread = new Thread(watch::sampleUntilClosed, "health-watch");
    thread.setDaemon(true);
    thread.start();
    return watch;
  }

  private void sampleUntilClosed() {
    try {
      while (!closed.await(limitNanos / 30, TimeUnit.NANOSECONDS)) {
        sample();
      }
    } catch (InterruptedException | RuntimeException e) {
      disagree("The watch has ended early: " + e);
    }
  }

  /** Runs the command. A cluster that cannot be reached is the finding {@code no-broker}. */
  static List<Finding> findingsOf(String bootstrap) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    ByteArrayOutputStream errors = new ByteArrayOutputStream();
    int exitCode = run(bytes, errors, "health", "--json", "--timeout", "5", "-b", bootstrap);
    List<JsonNode> rows;
    try {
      rows =
          new ObjectMapper()
              .readerFor(JsonNode.class)
              .<JsonNode>readValues(bytes.toByteArray())
              .readAll();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    if (rows.isEmpty()) {
      throw new IllegalStateException(
          "tidelog health returned %d without a row: %s"
              .formatted(exitCode, errors.toString(UTF_8)));
    }
    return rows.stream()
        .filter(row -> row.has("finding") || row.path("status").asText().equals("failed"))
        .map(row ->
            new Finding(
                row.path("check").asText(),
                row.path("finding").asText(UNREACHABLE),
                row.path("detail").asText()))
        .toList();
  }

  /** What a command prints, whatever its exit code. */
  static String outputOf(String... arguments) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    run(bytes, bytes, arguments);
    return bytes.toString(UTF_8);
  }

  private static int run(OutputStream output, OutputStream errors, String... arguments) {
    if (OTHER_BUILD == null) {
      Streams streams =
          new Streams(
              InputStream.nullInputStream(),
              new PrintStream(output, true, UTF_8),
              new PrintStream(errors, true, UTF_8),
              Streams.ErrorOutput.REDIRECTED);
      return Tidelog.run(streams, null, arguments);
    }
    try {
      Process process =
          new ProcessBuilder(Stream.concat(Stream.of(OTHER_BUILD), Stream.of(arguments)).toList())
              .start();
      process.getInputStream().transferTo(output);
      process.getErrorStream().transferTo(errors);
      return process.onExit().join().exitValue();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Runs the command once with each address alone, all at the same time. */
  private Map<String, List<Finding>> throughEach() {
    Map<String, CompletableFuture<List<Finding>>> runs = new TreeMap<>();
    for (String address : bootstrap.split(",", -1)) {
      runs.put(
          address,
          CompletableFuture.supplyAsync(
              () -> health.apply(address), run -> new Thread(run, "health-run").start()));
    }
    Map<String, List<Finding>> results = new TreeMap<>();
    runs.forEach((address, run) -> results.put(address, run.join()));
    return results;
  }

  /**
   * Adds a client.
   *
   * @param topics those that it uses, besides the coordinators' topics
   * @param hasWork false while it has no reason to make progress
   * @param progress a number that changes when it does
   */
  void watch(String name, List<String> topics, BooleanSupplier hasWork, Callable<Long> progress) {
    add(new Client(name, topics, null, hasWork, progress));
  }

  /** Adds the backup, whose progress is the time of its newest restore point. */
  void watchBackup(Callable<Long> progress) {
    add(new Client("The backup", List.of(), "backup", () -> true, progress));
  }

  private void add(Client client) {
    client.waitingSinceNanos = nanos.getAsLong();
    clients.add(client);
  }

  /** Looks at each client once, and runs the command if one has waited for a while. */
  void sample() {
    long now = nanos.getAsLong();
    List<Client> waiting = new ArrayList<>();
    for (Client client : clients) {
      if (!client.waits()) {
        client.waitingSinceNanos = now;
        client.explainedNanos.clear();
      } else if (now - client.waitingSinceNanos >= limitNanos / 10) {
        waiting.add(client);
      }
    }
    if (!waiting.isEmpty()) {
      throughEach()
          .forEach(
              (address, findings) -> waiting.forEach(one -> check(one, now, address, findings)));
    }
  }

  private void check(Client client, long now, String address, List<Finding> findings) {
    if (findings.stream().anyMatch(client::isExplainedBy)) {
      client.explainedNanos.put(address, nanos.getAsLong());
    } else if (now - client.explainedNanos.getOrDefault(address, client.waitingSinceNanos)
            >= limitNanos
        && clients.remove(client)) {
      disagree(
          "%s made no progress for %d s, and through %s no finding says why: %s"
              .formatted(
                  client.name, TimeUnit.NANOSECONDS.toSeconds(limitNanos), address, findings));
    }
  }

  /** Waits until a finding has this text, whichever node is asked. */
  void awaitThroughEach(String text) {
    eventually()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() ->
            assertThat(throughEach())
                .allSatisfy((address, findings) ->
                    assertThat(findings).anyMatch(one -> one.detail.contains(text))));
  }

  /** Reports that a consumer has skipped an acknowledged record. */
  void skipped(TopicPartition partition) {
    List<Finding> findings = health.apply(bootstrap);
    if (findings.stream()
        .filter(finding -> finding.check.equals("offsets"))
        .noneMatch(finding -> finding.names(Pattern.quote(partition.toString())))) {
      disagree(
          "A consumer skipped records of %s, and no finding names the loss: %s"
              .formatted(partition, findings));
    }
  }

  private void disagree(String what) {
    System.out.println(what);
    disagreements.add(what);
  }

  /** The findings that a test's faults may have caused. */
  public List<Finding> remaining() {
    return withoutStanding(health.apply(bootstrap));
  }

  static List<Finding> withoutStanding(List<Finding> findings) {
    return findings.stream().filter(finding -> !STANDING.contains(finding.kind)).toList();
  }

  /** Waits until no finding remains. For when all faults have ended. */
  void awaitWell() {
    eventually()
        .untilAsserted(
            () -> assertThat(remaining()).as("the findings when all is well again").isEmpty());
    eventually()
        .untilAsserted(() ->
            assertThat(throughEach())
                .as("the findings through each node, of which some may be gone")
                .allSatisfy((address, findings) ->
                    assertThat(withoutStanding(findings))
                        .allMatch(one -> one.kind.equals(UNREACHABLE))));
  }

  List<String> disagreements() {
    return List.copyOf(disagreements);
  }

  @Override
  public void close() {
    closed.countDown();
    assertThat(disagreements).as("where health disagrees with the clients").isEmpty();
  }
}
