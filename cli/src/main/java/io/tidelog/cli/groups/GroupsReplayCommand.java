package io.tidelog.cli.groups;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.ExecuteOption;
import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.client.Partitions;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Streams;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.RetriableException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidelog groups replay}. */
@Command(
    name = "replay",
    description = {
      "Append the dead letters of a share group, Spring Kafka or Kafka Connect to their partitions again, so that they are delivered again.",
      "",
      "Without --execute it only prints the plan. It continues after the last replay, whose position is kept by the consumer group NAME.replay. Other groups of the topic get the records again too.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  tidelog groups replay workers --execute",
      "  tidelog groups replay workers --to-topic jobs-retry --execute",
      "  tidelog groups replay billing --from-topic orders-dlt --execute"
    })
final class GroupsReplayCommand implements Callable<Integer> {
  private static final String TOPIC_CONFIG = "errors.deadletterqueue.topic.name";

  private final Streams streams;

  @Parameters(
      paramLabel = "NAME",
      description =
          "The share group or consumer group. For a sink connector it is connect-CONNECTOR.")
  private String group;

  @Option(
      names = "--from-topic",
      paramLabel = "TOPIC",
      description = "The dead-letter topic (default: the group's " + TOPIC_CONFIG + ").")
  private String from;

  @Option(
      names = "--to-topic",
      paramLabel = "TOPIC",
      description = "Append the records to this topic instead.")
  private String to;

  @Option(
      names = "--skip-rejected",
      description = "Skip the records that the broker rejects as invalid or too large.")
  private boolean skipsRejected;

  @Mixin private ExecuteOption execute;
  @Mixin private OutputOptions format;
  @Mixin private BrokerOptions broker;

  GroupsReplayCommand(Streams streams) {
    this.streams = streams;
  }

  @Override
  public Integer call() {
    List<TopicPartition> partitions;
    try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
      partitions =
          new Partitions(admin).of(from == null ? configuredTopic(admin) : from, List.of());
      if (to != null) {
        new Partitions(admin).describe(to);
      }
    }
    Output output = format.open(streams);
    Replay replay = new Replay(broker, group, to, execute.isSet(), skipsRejected);
    try {
      replay.run(partitions);
    } catch (KafkaException e) {
      throw broker.failure(
          e instanceof RetriableException && execute.isSet()
              ? "the replay stopped, and the next one may repeat some records"
              : "the replay stopped",
          e);
    } finally {
      print(replay, output); // The next replay does not report what this one has passed.
    }
    if (replay.counts().isEmpty()) {
      output.noteIfEmpty(List.of(), "The group has no dead letters that were not replayed.");
    } else {
      execute.noteDryRun(output, "append these records");
    }
    if (replay.counts().values().stream().anyMatch(count -> count.skipped > 0)) {
      throw CommandException.failed(
          "some dead letters are skipped: the broker rejects them, their partition was deleted (use --to-topic), or it no longer has the record and the dead letter has no copy (set errors.deadletterqueue.copy.record.enable)"
              + (execute.isSet()
                  ? "; the next replay begins after them, unless you move it back with `tidelog groups reset %s.replay`"
                      .formatted(group)
                  : ""));
    }
    return ExitCode.OK;
  }

  private void print(Replay replay, Output output) {
    List<Row> rows = new ArrayList<>();
    replay
        .counts()
        .forEach((source, count) ->
            rows.add(
                Row.of("replay")
                    .with("group", group)
                    .with("topic", source.topic())
                    .with(
                        "partition",
                        source.partition() == DeadLetter.ANY_PARTITION ? null : source.partition())
                    .with("records", count.records)
                    .with("skipped", count.skipped)
                    .with("status", execute.status())));
    output.table(rows, "group");
    replay.notes().forEach(output::note);
  }

  private String configuredTopic(BrokerAdmin admin) {
    ConfigResource resource = new ConfigResource(ConfigResource.Type.GROUP, group);
    ConfigEntry topic =
        admin
            .await(
                "the configs of group " + group + " could not be read",
                admin.admin().describeConfigs(List.of(resource)).values().get(resource))
            .get(TOPIC_CONFIG);
    if (topic == null || topic.value() == null || topic.value().isBlank()) {
      throw CommandException.failed(
          "group %s has no %s; name the topic with --from-topic".formatted(group, TOPIC_CONFIG));
    }
    return topic.value().strip();
  }
}
