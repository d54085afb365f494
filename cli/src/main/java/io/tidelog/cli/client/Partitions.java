package io.tidelog.cli.client;

import io.tidelog.cli.terminal.CommandException;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/** Looks up partitions and their offsets. */
public final class Partitions {
  /** By topic, then by number. */
  public static final Comparator<TopicPartition> ORDER =
      Comparator.comparing(TopicPartition::topic).thenComparingInt(TopicPartition::partition);

  private static final String NO_OFFSETS = "the offsets could not be listed";

  private final BrokerAdmin admin;

  public Partitions(BrokerAdmin admin) {
    this.admin = admin;
  }

  /** One topic. */
  public TopicDescription describe(String topic) {
    return Optional.ofNullable(describeExisting(List.of(topic)).get(topic))
        .orElseThrow(() -> missing(topic));
  }

  /** The error for a topic that does not exist. */
  public static CommandException missing(String topic) {
    return CommandException.failed(
        "topic %s does not exist; `tidelog topics list` prints the topics".formatted(topic));
  }

  /** Those of these topics that exist, in the order of their names. */
  public Map<String, TopicDescription> describeExisting(Collection<String> topics) {
    Map<String, TopicDescription> found = new TreeMap<>();
    new TreeMap<>(admin.admin().describeTopics(topics).topicNameValues())
        .forEach((name, response) ->
            admin
                .awaitUnless(
                    UnknownTopicOrPartitionException.class,
                    name + " could not be described",
                    response)
                .ifPresent(topic -> found.put(name, topic)));
    return found;
  }

  /** All topics that the user may see, internal ones too, without those deleted meanwhile. */
  public List<TopicDescription> describeAll() {
    Set<String> names =
        admin.await(
            "the topics could not be described",
            admin.admin().listTopics(new ListTopicsOptions().listInternal(true)).names());
    return List.copyOf(describeExisting(names).values());
  }

  /** These partitions of a topic, or all if no number is given. Each must exist. */
  public List<TopicPartition> of(String topic, Collection<Integer> numbers) {
    int count = describe(topic).partitions().size();
    for (int number : numbers) {
      if (number < 0 || number >= count) {
        throw CommandException.failed(
            "%s has no partition %d; its partition count is %d".formatted(topic, number, count));
      }
    }
    return IntStream.range(0, count)
        .filter(number -> numbers.isEmpty() || numbers.contains(number))
        .mapToObj(number -> new TopicPartition(topic, number))
        .toList();
  }

  /** The offsets that ListOffsets returns. */
  public Map<TopicPartition, Long> offsets(Collection<TopicPartition> partitions, OffsetSpec spec) {
    Map<TopicPartition, Long> offsets = new HashMap<>();
    admin
        .await(NO_OFFSETS, list(partitions, spec, IsolationLevel.READ_UNCOMMITTED).all())
        .forEach((partition, info) -> offsets.put(partition, info.offset()));
    return offsets;
  }

  /** The end offsets, without the partitions that are deleted, offline or not authorized. */
  public Map<TopicPartition, Long> availableEndOffsets(Collection<TopicPartition> partitions) {
    return available(partitions, OffsetSpec.latest(), IsolationLevel.READ_UNCOMMITTED);
  }

  /** Like {@link #availableEndOffsets}, for any offsets. */
  public Map<TopicPartition, Long> available(
      Collection<TopicPartition> partitions, OffsetSpec spec, IsolationLevel isolation) {
    ListOffsetsResult result = list(partitions, spec, isolation);
    Map<TopicPartition, Long> offsets = new HashMap<>();
    for (TopicPartition partition : partitions) {
      admin
          .awaitUnless(ApiException.class, NO_OFFSETS, result.partitionResult(partition))
          .ifPresent(info -> offsets.put(partition, info.offset()));
    }
    return offsets;
  }

  /** The offset of a position in each partition. A time after the last record is the end. */
  public Map<TopicPartition, Long> resolve(
      Collection<TopicPartition> partitions, StartingPoint position) {
    return switch (position.kind()) {
      case BEGINNING -> offsets(partitions, OffsetSpec.earliest());
      case END -> offsets(partitions, OffsetSpec.latest());
      case OFFSET -> partitions.stream().collect(Collectors.toMap(p -> p, p -> position.number()));
      case TIME -> {
        // The end comes first, so that it cannot include a newer record that arrives in between.
        Map<TopicPartition, Long> ends = offsets(partitions, OffsetSpec.latest());
        Map<TopicPartition, Long> found =
            offsets(partitions, OffsetSpec.forTimestamp(position.number()));
        found.replaceAll((partition, offset) -> offset < 0 ? ends.get(partition) : offset);
        yield found;
      }
    };
  }

  private ListOffsetsResult list(
      Collection<TopicPartition> partitions, OffsetSpec spec, IsolationLevel isolation) {
    Map<TopicPartition, OffsetSpec> wanted = new HashMap<>();
    partitions.forEach(partition -> wanted.put(partition, spec));
    return admin.admin().listOffsets(wanted, new ListOffsetsOptions(isolation));
  }
}
