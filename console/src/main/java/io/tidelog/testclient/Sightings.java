package io.tidelog.testclient;

import io.tidelog.activity.ClientRow;
import io.tidelog.activity.Reader;
import io.tidelog.lag.Cause;
import io.tidelog.lag.Explanation;
import io.tidelog.lag.GroupFacts;
import io.tidelog.lag.GroupFacts.Part;
import io.tidelog.replica.Topic;
import io.tidelog.storage.text.Escape;
import io.tidelog.storage.text.Plural;
import io.tidelog.storage.text.Span;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * Writes what the brokers have seen, for the message of a timeout. Each line begins with its break.
 */
@NullMarked
record Sightings(BrokerQueries queries) {
  private static final int MAX_SHOWN = 10;
  private static final long MIN_PATIENCE_MS = 1_000;

  /** The clients with their errors, and the topics that nobody reads. */
  String ofClients(Predicate<String> showsTopic) throws NotYet, InterruptedException {
    List<ClientRow> clients = new ArrayList<>(queries.clients());
    clients.sort(Comparator.comparing(one -> one.errors().isEmpty()));
    List<String> texts = new ArrayList<>();
    for (ClientRow client : clients) {
      texts.add(describe(client));
    }
    Set<String> unread = new TreeSet<>();
    for (LocalBroker broker : queries.brokers().all()) {
      broker.visibleTopics().stream()
          .filter(topic -> !topic.isInternal() && hasRecords(topic))
          .map(Topic::name)
          .filter(showsTopic)
          .filter(topic -> clients.stream().noneMatch(client -> client.hasRead(topic)))
          .forEach(unread::add);
    }
    return (clients.isEmpty() ? "\nNo client has connected." : some(texts, "client"))
        + some(
            unread.stream()
                .map(topic -> "\nThe topic " + topic + " has records, and no client has read it.")
                .toList(),
            "topic");
  }

  private static boolean hasRecords(Topic topic) {
    return topic.ledPartitions().stream()
        .anyMatch(one -> one.offsets().highWatermark() > one.offsets().start());
  }

  private static String describe(ClientRow client) {
    List<String> uses = new ArrayList<>();
    for (ClientRow.TopicUse use : client.topics()) {
      if (use.read() != null) {
        uses.add(
            "fetched %s from %s"
                .formatted(Plural.grouped(use.read().bytes(), "byte"), use.topic()));
      }
      if (use.written() != null) {
        uses.add(
            "sent %s to %s".formatted(Plural.grouped(use.written().bytes(), "byte"), use.topic()));
      }
    }
    String did =
        uses.isEmpty()
            ? "used no topic"
            : String.join(", ", uses.stream().limit(MAX_SHOWN).toList());
    StringBuilder text =
        new StringBuilder(
            line(
                "",
                "The %s has %s%s."
                    .formatted(
                        client.caller(),
                        did,
                        client.connections() == 0 ? ", and has disconnected" : "")));
    client
        .errors()
        .forEach(error ->
            text.append(
                line(
                    "  - ",
                    "%s ago, it got %s.".formatted(Span.of(error.agoMs()), error.describe()))));
    return text.toString();
  }

  String ofGroups() throws NotYet, InterruptedException {
    List<String> texts = new ArrayList<>();
    List<String> groups = queries.groups().stream().sorted().toList();
    for (String group : groups.subList(0, Math.min(groups.size(), MAX_SHOWN))) {
      Optional<GroupFacts> facts = queries.report(group).map(BrokerQueries.Report::facts);
      if (facts.isPresent()) {
        texts.add(describe(facts.get()));
      }
    }
    return groups.isEmpty()
        ? "\nThere are no groups."
        : String.join("", texts) + more(groups.size(), "group");
  }

  private String describe(GroupFacts facts) throws NotYet, InterruptedException {
    List<String> topics = facts.topics().stream().limit(MAX_SHOWN).toList();
    String reads = topics.isEmpty() ? "no topic" : String.join(", ", topics);
    return line(
            "",
            "The group %s has %s, and reads %s."
                .formatted(facts.group(), Plural.count(facts.members().size(), "member"), reads))
        + some(
            facts.partitions().stream().flatMap(part -> lateStart(part).stream()).toList(),
            "partition")
        + lateTopics(facts, any -> true).map(text -> line("  - ", text)).orElse("")
        + explanation(facts);
  }

  /** Describes the topics with records that a member may want, and has not found yet. */
  Optional<String> lateTopics(GroupFacts facts, Predicate<String> counts) throws NotYet {
    List<String> subscribed = facts.topics();
    List<Topic> others = new ArrayList<>();
    for (LocalBroker broker : queries.brokers().all()) {
      broker.visibleTopics().stream()
          .filter(topic -> !topic.isInternal() && counts.test(topic.name()))
          .filter(topic -> !subscribed.contains(topic.name()) && hasRecords(topic))
          .forEach(others::add);
    }
    for (GroupFacts.Member member : facts.members()) {
      List<String> late =
          others.stream()
              .filter(topic -> queries.brokers().watch().mayYetSubscribe(member.caller(), topic))
              .map(Topic::name)
              .distinct()
              .sorted()
              .limit(MAX_SHOWN)
              .toList();
      if (!late.isEmpty()) {
        return Optional.of(
            "The %s may subscribe to the topic %s, but last looked for topics before it existed. Create the topic before the consumer starts, or lower its metadata.max.age.ms (5 min; in librdkafka, topic.metadata.refresh.interval.ms)."
                .formatted(member.caller(), String.join(" or ", late)));
      }
    }
    return Optional.empty();
  }

  private static Optional<String> lateStart(Part part) {
    return Optional.ofNullable(part.reader())
        .map(Reader::firstOffset)
        .filter(offset -> part.log() != null && offset > part.log().start())
        .map(offset ->
            line(
                "  - ",
                "It began to fetch %s at offset %d. Unless it had committed that offset, auto.offset.reset=latest has skipped the earlier records."
                    .formatted(part.name(), offset)));
  }

  /** The text of {@code explain group}. A failure does not say that all is well. */
  String explanation(GroupFacts facts) {
    // With the command's own patience, every group would seem to keep up during a short wait.
    long patienceMs =
        Math.max(
            MIN_PATIENCE_MS, Math.min(Explanation.PATIENCE_MS, queries.deadline().timeoutMs() / 2));
    StringBuilder text = new StringBuilder();
    for (Cause cause : Explanation.of(facts, patienceMs)) {
      // A group whose consumers were always denied does not exist.
      if (!facts.state().equals(GroupFacts.ABSENT) || cause.kind().isProblem()) {
        if (cause.kind() != Cause.Kind.KEEPING_UP) {
          text.append(line("", cause.summary()));
        }
        cause.evidence().forEach(evidence -> text.append(line("  - ", evidence)));
        if (cause.next() != null) {
          text.append(line("  Next: ", cause.next()));
        }
      }
    }
    return text.toString();
  }

  private static String line(String start, String text) {
    return "\n" + start + Escape.of(text);
  }

  private static String some(List<String> texts, String kind) {
    return String.join("", texts.stream().limit(MAX_SHOWN).toList()) + more(texts.size(), kind);
  }

  private static String more(int count, String kind) {
    return count > MAX_SHOWN ? "\nNot shown: " + Plural.count(count - MAX_SHOWN, kind) + "." : "";
  }
}
