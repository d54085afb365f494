package io.tidelog.cli.topics;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.Durabilities;
import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.client.Partitions;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Streams;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigResource;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code tidelog topics describe}. */
@Command(
    name = "describe",
    description = {
      "Print the partitions, replicas, offsets and non-default configs of topics.",
      ""
    },
    footer = {"", "Example:", "  tidelog topics describe orders"})
final class TopicsDescribeCommand implements Callable<Integer> {
  private static final String WHAT = "topics could not be described";

  private final Streams streams;

  @Parameters(arity = "0..*", paramLabel = "NAME", description = "The topics (default: all).")
  private List<String> names;

  @Mixin private IfExistsOption ifExists;
  @Mixin private OutputOptions format;
  @Mixin private BrokerOptions broker;

  TopicsDescribeCommand(Streams streams) {
    this.streams = streams;
  }

  @Override
  public Integer call() {
    Output output = format.open(streams);
    try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
      Collection<String> wanted =
          names == null ? admin.await(WHAT, admin.admin().listTopics().names()) : names;
      Durabilities durabilities = new Durabilities(admin);
      for (List<String> batch : BrokerAdmin.batches(new TreeSet<>(wanted))) {
        describe(admin, durabilities, batch, output);
      }
    }
    return ExitCode.OK;
  }

  /** The number of requests does not depend on the size of the batch. */
  private void describe(
      BrokerAdmin admin, Durabilities durabilities, List<String> batch, Output output) {
    var configs =
        admin
            .admin()
            .describeConfigs(batch.stream().map(TopicsDescribeCommand::resource).toList())
            .values();
    Partitions lookup = new Partitions(admin);
    Map<String, TopicDescription> topics = lookup.describeExisting(batch);
    List<TopicPartition> online =
        topics.values().stream().flatMap(TopicsDescribeCommand::online).toList();
    Map<TopicPartition, Long> first = lookup.offsets(online, OffsetSpec.earliest());
    Map<TopicPartition, Long> next = lookup.offsets(online, OffsetSpec.latest());
    for (String name : batch) {
      if (topics.containsKey(name)) {
        List<ConfigEntry> settings =
            admin.await(WHAT, configs.get(resource(name))).entries().stream()
                .filter(entry -> entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG)
                .toList();
        print(topics.get(name), settings, durabilities, first, next, output);
      } else if (names != null && !ifExists.skipsMissing(name, output)) {
        throw Partitions.missing(name);
      }
    }
  }

  private static ConfigResource resource(String topic) {
    return new ConfigResource(ConfigResource.Type.TOPIC, topic);
  }

  private static Stream<TopicPartition> online(TopicDescription topic) {
    return topic.partitions().stream()
        .filter(info -> info.leader() != null && !info.leader().isEmpty())
        .map(info -> new TopicPartition(topic.name(), info.partition()));
  }

  private static void print(
      TopicDescription topic,
      List<ConfigEntry> settings,
      Durabilities durabilities,
      Map<TopicPartition, Long> first,
      Map<TopicPartition, Long> next,
      Output output) {
    String name = topic.name();
    output.table(
        List.of(
            Row.of("topic")
                .with("name", name)
                .with("topicId", topic.topicId().toString())
                .with("partitions", topic.partitions().size())
                .with("internal", topic.isInternal())
                .with("replicationFactor", replicationFactor(topic))
                .with("durability", durabilities.of(topic, settings).orElse(null))));
    List<Row> partitions = new ArrayList<>();
    for (TopicPartitionInfo info : topic.partitions()) {
      TopicPartition partition = new TopicPartition(name, info.partition());
      partitions.add(
          Row.under("partition")
              .with("topic", name)
              .with("partition", info.partition())
              .with("leader", first.containsKey(partition) ? info.leader().id() : "none")
              .with("firstOffset", first.get(partition))
              .with("nextOffset", next.get(partition))
              .with("replicas", ids(info.replicas()))
              .with("isr", ids(info.isr())));
    }
    output.table(partitions, "topic");
    output.unquotedTable(
        settings.stream()
            .map(entry ->
                Row.under("setting")
                    .with("topic", name)
                    .with("name", entry.name())
                    .with("value", entry.value()))
            .toList(),
        "topic");
  }

  /** The lowest, because a partition has more replicas while it moves. */
  private static int replicationFactor(TopicDescription topic) {
    return topic.partitions().stream().mapToInt(info -> info.replicas().size()).min().orElse(0);
  }

  static List<Integer> ids(List<Node> brokers) {
    return brokers.stream().map(Node::id).toList();
  }
}
