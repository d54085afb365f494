package io.tidelog.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidelog.cli.Tidelog;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.testkit.kafka.TestClients;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;

/**
 * Runs {@code tidelog} commands in this JVM against one broker, Tidelog's or Kafka's.
 *
 * @param name the broker's name in test names
 * @param options added to every command
 */
record CliTarget(String name, String bootstrap, List<String> options) {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  /** What a command printed, and its exit code. */
  record Result(int exitCode, String out, String err) {

    /** The JSON rows of one kind, each as these fields joined by spaces. */
    List<String> rows(String kind, String... fields) {
      return out.lines()
          .map(CliTarget::parse)
          .filter(row -> row.path("kind").asText().equals(kind))
          .map(row ->
              Stream.of(fields)
                  .map(row::path)
                  .map(value -> value.isArray() ? value.toString() : value.asText("-"))
                  .collect(Collectors.joining(" ")))
          .toList();
    }
  }

  CliTarget(String name, String bootstrap) {
    this(name, bootstrap, List.of());
  }

  private static JsonNode parse(String line) {
    try {
      return JSON.readTree(line);
    } catch (IOException e) {
      throw new UncheckedIOException(line, e);
    }
  }

  /** Runs a command whose arguments are separated by spaces. */
  Result run(String input, boolean onTerminal, String command) {
    List<String> args = new ArrayList<>(List.of(command.split(" ")));
    args.addAll(List.of("--bootstrap-server", bootstrap));
    args.addAll(options);
    if (args.stream().noneMatch(arg -> arg.startsWith("--timeout"))) {
      args.add("--timeout=60");
    }
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    Streams streams =
        new Streams(
            new ByteArrayInputStream(input.getBytes(UTF_8)),
            new PrintStream(out, false, UTF_8),
            new PrintStream(err, true, UTF_8),
            Streams.ErrorOutput.REDIRECTED,
            onTerminal);
    int exitCode = Tidelog.run(streams, action -> {}, args.toArray(String[]::new));
    return new Result(exitCode, out.toString(UTF_8), err.toString(UTF_8));
  }

  Result ok(String command) {
    return ok("", command);
  }

  Result ok(String input, String command) {
    Result result = run(input, false, command);
    assertThat(result.exitCode()).as("%s: %s", command, result.err()).isZero();
    return result;
  }

  Result json(String command) {
    return ok(command + " --json");
  }

  /** Runs a command that must fail with one line, and returns that line. */
  String fails(int exitCode, String command) {
    Result result = run("", false, command);
    assertThat(result.exitCode()).as("%s: %s", command, result.err()).isEqualTo(exitCode);
    assertThat(result.err().lines()).hasSize(1);
    return result.err();
  }

  /** Creates a topic and waits until its partitions can be read. */
  void createTopic(String topic, int partitions) {
    ok("topics create " + topic + " --replication-factor 1 --partitions " + partitions);
    eventually(() -> ok("topics describe " + topic));
  }

  /** Kafka's broker learns of a metadata change shortly after the controller has responded. */
  static void eventually(Runnable assertion) {
    long deadline = System.nanoTime() + PATIENCE.toNanos();
    while (true) {
      try {
        assertion.run();
        return;
      } catch (AssertionError notYet) {
        if (System.nanoTime() - deadline > 0) {
          throw notYet;
        }
      }
    }
  }

  Admin admin() {
    return Admin.create(Map.of("bootstrap.servers", bootstrap));
  }

  KafkaProducer<byte[], byte[]> producer(Map<String, Object> configs) {
    return TestClients.bytesProducer(with(configs));
  }

  KafkaConsumer<byte[], byte[]> consumer(Map<String, Object> configs) {
    return TestClients.bytesConsumer(with(configs));
  }

  private Map<String, Object> with(Map<String, Object> configs) {
    Map<String, Object> all = new HashMap<>(configs);
    all.put("bootstrap.servers", bootstrap);
    return all;
  }

  @Override
  public String toString() {
    return name;
  }
}
