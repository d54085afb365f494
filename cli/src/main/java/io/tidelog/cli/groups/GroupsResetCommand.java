package io.tidelog.cli.groups;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.ExecuteOption;
import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.client.Partitions;
import io.tidelog.cli.client.StartingPoint;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.inspect.OffsetReset;
import io.tidelog.storage.text.Suggestion;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidelog groups reset}. */
@Command(
    name = "reset",
    description = {
      "Set the committed offsets of a group that has no active members, or the start offsets of a share group.",
      "",
      "Without --execute it only prints the plan. An offset outside a partition's log becomes its log start or end offset.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  tidelog groups reset billing --to beginning",
      "  tidelog groups reset billing --topic orders:0,2 --shift-by -100 --execute"
    })
final class GroupsResetCommand implements Callable<Integer> {
  /** September 2001 in epoch milliseconds. Few logs reach such an offset. */
  private static final long LIKELY_TIMESTAMP = 1_000_000_000_000L;

  private final InstantSource clock;
  private final Streams streams;

  @Parameters(paramLabel = "NAME", description = "The group. It is created if it does not exist.")
  private String group;

  @Option(
      names = "--to",
      paramLabel = "WHERE",
      description = "beginning, end, an offset, or a time such as -1h or 2024-05-31T12:00:00.")
  private String to;

  // The options of Kafka's tools.
  @Option(
      names = {"--to-earliest", "--to-beginning"},
      hidden = true)
  private boolean toEarliest;

  @Option(
      names = {"--to-latest", "--to-end"},
      hidden = true)
  private boolean toLatest;

  @Option(
      names = {"--to-offset", "--to-datetime", "--by-duration"},
      hidden = true)
  private String toValue;

  @Option(names = "--share", description = "A group that does not exist becomes a share group.")
  private boolean share;

  @Option(
      names = "--shift-by",
      paramLabel = "N",
      description = "Add N to each committed offset. A negative N goes back.")
  private Long shift;

  @Option(
      names = "--topic",
      paramLabel = "TOPIC[:N,...]",
      description =
          "A topic, or some of its partitions (default: all with a committed offset). Repeatable.")
  private List<String> topics = new ArrayList<>();

  @Mixin private ExecuteOption execute;
  @Mixin private OutputOptions format;
  @Mixin private BrokerOptions broker;

  GroupsResetCommand(InstantSource clock, Streams streams) {
    this.clock = clock;
    this.streams = streams;
  }

  @Override
  public Integer call() {
    List<String> targets =
        Stream.of(to, toValue, toEarliest ? "beginning" : null, toLatest ? "end" : null)
            .filter(Objects::nonNull)
            .toList();
    if (targets.size() != (shift == null ? 1 : 0)) {
      throw CommandException.usage("expected either --to or --shift-by");
    }
    StartingPoint position =
        shift != null ? null : StartingPoint.parse("--to", targets.get(0), clock);
    for (String topic : topics) {
      if (!topic.matches("[^:]+(:\\d{1,9}(,\\d{1,9})*+)?")) {
        throw CommandException.usage(
            "--topic is \"%s\", expected orders or orders:0,2".formatted(topic));
      }
    }
    Output output = format.open(streams);
    try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
      Groups groups = new Groups(admin);
      if (topics.isEmpty()) {
        groups.requireExisting(group);
      }
      boolean isNew = !groups.names().contains(group);
      if (share && !isNew) {
        groups.requireShare(group);
      }
      groups.requireInactive(group);
      Map<TopicPartition, Long> committed = groups.committed(List.of(group)).get(group);
      Partitions lookup = new Partitions(admin);
      Set<TopicPartition> partitions = selected(lookup, committed.keySet());
      Map<TopicPartition, Long> wanted =
          position == null ? shifted(partitions, committed) : lookup.resolve(partitions, position);
      Map<TopicPartition, Long> starts = lookup.offsets(partitions, OffsetSpec.earliest());
      Map<TopicPartition, Long> ends = lookup.offsets(partitions, OffsetSpec.latest());
      Map<TopicPartition, Row> plan = new LinkedHashMap<>();
      Map<TopicPartition, Long> offsets = new HashMap<>();
      for (TopicPartition partition : partitions) {
        OffsetReset reset =
            OffsetReset.to(wanted.get(partition), starts.get(partition), ends.get(partition));
        offsets.put(partition, reset.offset());
        plan.put(
            partition,
            Row.of("reset")
                .with("group", group)
                .with("topic", partition.topic())
                .with("partition", partition.partition())
                .with("committedOffset", committed.get(partition))
                .with("newOffset", reset.offset())
                .with("newLag", reset.lag())
                .with("clamped", reset.isClamped()));
      }
      if (position != null
          && position.kind() == StartingPoint.Kind.OFFSET
          && position.number() >= LIKELY_TIMESTAMP
          && ends.values().stream().anyMatch(end -> end < position.number())) {
        streams
            .err()
            .println(
                "Note: --to %d is an offset beyond the end of the log. For a time, write --to %s."
                    .formatted(position.number(), Instant.ofEpochMilli(position.number())));
      }
      Function<TopicPartition, KafkaFuture<Void>> result =
          execute.isSet() ? alter(admin, share || groups.isShare(group), offsets) : null;
      execute.report(
          output,
          plan,
          partition ->
              admin.await(
                  "the offset of group %s in %s could not be set".formatted(group, partition),
                  result.apply(partition)),
          "commit these offsets");
      if (isNew) {
        output.note(
            (execute.isSet()
                    ? "Created %s group %s, which did not exist%s"
                    : "That creates %s group %s, which does not exist%s")
                .formatted(
                    share ? "share" : "consumer",
                    group,
                    Suggestion.closest(group, groups.names())
                        .map(name -> "; did you mean " + name + "?")
                        .orElse(".")));
      }
    }
    return ExitCode.OK;
  }

  private Function<TopicPartition, KafkaFuture<Void>> alter(
      BrokerAdmin admin, boolean isShare, Map<TopicPartition, Long> offsets) {
    if (isShare) {
      return admin.admin().alterShareGroupOffsets(group, offsets)::partitionResult;
    }
    Map<TopicPartition, OffsetAndMetadata> commits = new HashMap<>();
    offsets.forEach((partition, offset) -> commits.put(partition, new OffsetAndMetadata(offset)));
    return admin.admin().alterConsumerGroupOffsets(group, commits)::partitionResult;
  }

  private Set<TopicPartition> selected(Partitions lookup, Set<TopicPartition> committed) {
    Set<TopicPartition> partitions = new TreeSet<>(Partitions.ORDER);
    if (topics.isEmpty()) {
      partitions.addAll(committed);
    }
    for (String topic : topics) {
      List<String> parts = List.of(topic.split(":", 2));
      List<Integer> numbers =
          parts.stream()
              .skip(1)
              .flatMap(list -> Arrays.stream(list.split(",")))
              .map(Integer::valueOf)
              .toList();
      partitions.addAll(lookup.of(parts.get(0), numbers));
    }
    if (partitions.isEmpty()) {
      throw CommandException.failed(
          "group %s has no committed offsets; name a topic with --topic".formatted(group));
    }
    return partitions;
  }

  private Map<TopicPartition, Long> shifted(
      Set<TopicPartition> partitions, Map<TopicPartition, Long> committed) {
    Map<TopicPartition, Long> offsets = new HashMap<>();
    for (TopicPartition partition : partitions) {
      Long offset = committed.get(partition);
      if (offset == null) {
        throw CommandException.failed(
            "group %s has no committed offset in %s to shift; use --to"
                .formatted(group, partition));
      }
      offsets.put(partition, OffsetReset.shift(offset, shift));
    }
    return offsets;
  }
}
