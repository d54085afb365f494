package io.tidelog.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.cli.CommandRun;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;

/** A broker for the tests of one class, and commands that run against it. */
final class RecordCommands implements AutoCloseable {
  private static final Pattern WORD = Pattern.compile("'([^']*)'|\\S+");

  private final AtomicLong topics = new AtomicLong();
  private final Broker broker;
  private final Admin admin;

  RecordCommands(Path data) throws IOException {
    this(BrokerSettings.embedded(data));
  }

  RecordCommands(BrokerSettings settings) throws IOException {
    broker = Broker.start(settings.with("group.initial.rebalance.delay.ms", "0"));
    admin = Admin.create(Map.of("bootstrap.servers", address()));
  }

  Broker broker() {
    return broker;
  }

  String address() {
    return "127.0.0.1:" + broker.port();
  }

  String newTopic(int partitions) {
    String name = "t" + topics.incrementAndGet();
    admin
        .createTopics(List.of(new NewTopic(name, partitions, (short) 1)))
        .all()
        .toCompletionStage()
        .toCompletableFuture()
        .join();
    return name;
  }

  /** The end offset of partition 0. */
  long size(String topic) {
    TopicPartition first = new TopicPartition(topic, 0);
    return admin
        .listOffsets(Map.of(first, OffsetSpec.latest()))
        .partitionResult(first)
        .toCompletionStage()
        .toCompletableFuture()
        .join()
        .offset();
  }

  /** Splits a command line as a shell does with single quotes, and adds the address. */
  String[] args(String line) {
    List<String> args = new ArrayList<>();
    for (Matcher word = WORD.matcher(line); word.find(); ) {
      args.add(word.group(1) == null ? word.group() : word.group(1));
    }
    args.addAll(List.of("-b", address(), "--client", "fetch.max.wait.ms=10"));
    return args.toArray(String[]::new);
  }

  CommandRun run(String line) {
    return CommandRun.of(args(line));
  }

  CommandRun run(byte[] input, String line) {
    return CommandRun.withInput(input, args(line));
  }

  CommandRun run(String input, String line) {
    return run(input.getBytes(UTF_8), line);
  }

  /** The output of a command that succeeds without a word on standard error. */
  String ok(String input, String line) {
    CommandRun run = run(input, line);
    assertThat(run.err()).isEmpty();
    assertThat(run.exitCode()).isZero();
    return run.out();
  }

  String ok(String line) {
    return ok("", line);
  }

  CommandRun onTerminal(String line) {
    return CommandRun.onTerminal(args(line));
  }

  @Override
  public void close() throws IOException {
    admin.close();
    broker.close();
  }
}
