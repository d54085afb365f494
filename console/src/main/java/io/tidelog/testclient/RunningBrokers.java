package io.tidelog.testclient;

import io.tidelog.replica.Partition;
import io.tidelog.replica.Topic;
import io.tidelog.storage.text.Escape;
import io.tidelog.storage.text.Suggestion;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Finds topics and leaders among the brokers that run at the moment of each call. */
@NullMarked
record RunningBrokers(Supplier<List<LocalBroker>> current, MetadataWatch watch) {
  private static final int MAX_NAMES = 50;

  record Leader(LocalBroker broker, Partition partition) {}

  List<LocalBroker> all() throws NotYet {
    List<LocalBroker> running = current.get();
    if (running.isEmpty()) {
      throw new NotYet("No broker is running.");
    }
    return running;
  }

  /** The broker with the newest metadata. */
  LocalBroker newest() throws NotYet {
    return all().stream()
        .max(Comparator.comparingLong(broker -> broker.node().cache().image().offset()))
        .orElseThrow();
  }

  Optional<Topic> find(String topic) throws NotYet {
    return newest().node().cache().find(topic);
  }

  Leader leaderOf(Topic topic, int index) throws NotYet {
    for (LocalBroker broker : all()) {
      Partition partition =
          broker.node().cache().find(topic.id()).flatMap(own -> own.partition(index)).orElse(null);
      if (partition != null && partition.isStillLeader() && partition.isHighWatermarkCurrent()) {
        return new Leader(broker, partition);
      }
    }
    throw new NotYet("No running broker leads " + topic.name() + "-" + index + ".");
  }

  String unknownTopic(String name) throws NotYet {
    return unknown(
        "topic",
        name,
        newest().visibleTopics().stream()
            .filter(one -> !one.isInternal())
            .map(Topic::name)
            .toList());
  }

  /** Says that a name does not exist, and which do. */
  static String unknown(String kind, String name, List<String> known) {
    String hint = Suggestion.hint(name, known);
    String names = known.stream().sorted().limit(MAX_NAMES).collect(Collectors.joining(", "));
    String more = known.size() > MAX_NAMES ? " and " + (known.size() - MAX_NAMES) + " more" : "";
    return Escape.of(
        "The %s %s does not exist%s %s"
            .formatted(
                kind,
                name,
                hint.isEmpty() ? "." : hint,
                known.isEmpty()
                    ? "There are no " + kind + "s."
                    : "The " + kind + "s are: " + names + more + "."));
  }
}
