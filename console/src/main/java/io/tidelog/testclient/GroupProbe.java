package io.tidelog.testclient;

import io.tidelog.activity.Reader;
import io.tidelog.lag.GroupFacts;
import io.tidelog.lag.GroupFacts.Part;
import io.tidelog.lag.LogFacts;
import io.tidelog.replica.Topic;
import io.tidelog.storage.text.Escape;
import io.tidelog.storage.text.Plural;
import io.tidelog.testclient.BrokerQueries.Report;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Checks a group against the facts that {@code explain group} reads from its coordinator. */
@NullMarked
record GroupProbe(RunningBrokers brokers, String group, Wait deadline) {
  private static final String STABLE = "Stable";
  private static final String COMMIT_INTERVALS =
      " A consumer commits every 5 s (auto.commit.interval.ms), and Kafka Streams every 30 s (commit.interval.ms) by default.";

  /**
   * @param named topics that the group reads. Without any, a new topic may be its input or its
   *     output, and only its next request for the metadata shows which.
   */
  GroupFacts requireCaughtUp(List<String> named) throws NotYet, InterruptedException {
    Report report = report();
    GroupFacts facts = report.facts();
    // During a rebalance, the facts can lack a topic that the group is about to read.
    if (!facts.members().isEmpty() && !facts.state().equals(STABLE)) {
      throw because(facts, "Its state is " + facts.state() + ".");
    }
    for (String topic : named) {
      requireSubscribed(facts, topic);
    }
    if (facts.share()) {
      for (var one : shareOffsets(report).entrySet()) {
        if (one.getValue().lag() > 0) {
          long lag = one.getValue().lag();
          throw because(facts, "Its lag in %s is %d.".formatted(one.getKey(), lag));
        }
      }
      return facts;
    }
    if (facts.partitions().stream().allMatch(part -> part.committed() == null)) {
      throw because(facts, "It has not committed an offset." + COMMIT_INTERVALS);
    }
    for (String topic : facts.topics()) {
      requireCaughtUp(facts, topic);
    }
    Optional<String> late = new Sightings(queries()).lateTopics(facts, _ -> named.isEmpty());
    if (late.isPresent()) {
      throw because(
          facts,
          Escape.of(
              "%s If the group does not read it, give this wait the topics that it reads: %s."
                  .formatted(late.get(), facts.topics())));
    }
    return facts;
  }

  private void requireSubscribed(GroupFacts facts, String topic) throws NotYet {
    if (brokers.find(topic).isEmpty()) {
      throw because(facts, brokers.unknownTopic(topic));
    } else if (!facts.topics().contains(topic)) {
      String late = new Sightings(queries()).lateTopics(facts, topic::equals).orElse("");
      throw because(
          facts, Escape.of("It does not read the topic %s. %s".formatted(topic, late).strip()));
    }
  }

  private void requireCaughtUp(GroupFacts facts, String name) throws NotYet, InterruptedException {
    Map<Integer, Part> parts = new TreeMap<>();
    facts.partitions().stream()
        .filter(part -> part.topic().equals(name))
        .forEach(part -> parts.put(part.partition(), part));
    Topic topic = topic(name);
    for (int index = 0; index < topic.partitionCount(); index++) {
      Part part = parts.get(index);
      if (part == null || part.committed() == null) {
        if (!beganAtEnd(facts, part) && !TopicReader.isEmpty(brokers, topic, index, deadline)) {
          throw because(facts, "It has not committed an offset in %s-%d.".formatted(name, index));
        }
        continue;
      }
      LogFacts log = part.log();
      if (log == null) {
        throw because(facts, "No leader has reported the end of %s-%d.".formatted(name, index));
      } else if (log.next() < log.end() || part.committed() > log.end()) {
        throw because(
            facts,
            "It has committed offset %d of %s-%d, which ends at %d.%s"
                .formatted(part.committed(), name, index, log.end(), COMMIT_INTERVALS));
      }
    }
  }

  /** Many clients commit only in the partitions from which they have received a record. */
  private static boolean beganAtEnd(GroupFacts facts, @Nullable Part part) {
    return part != null
        && isFetched(facts, part)
        && part.reader() != null
        && part.reader().firstOffset() != null
        && part.log() != null
        && part.log().next() >= part.log().end();
  }

  private Topic topic(String name) throws NotYet {
    return brokers.find(name).orElseThrow(() -> new NotYet("The topic " + name + " is deleted."));
  }

  GroupFacts requireAssignment(int members) throws NotYet, InterruptedException {
    Report report = report();
    GroupFacts facts = report.facts();
    if (facts.members().size() < members) {
      String found = Plural.count(facts.members().size(), "member");
      throw because(facts, "It has %s, expected %d.".formatted(found, members));
    } else if (!facts.state().equals(STABLE)) {
      throw because(facts, "Its state is " + facts.state() + ".");
    } else if (!hasPartitions(facts)) {
      throw because(facts, "No partition is assigned to it.");
    }
    // With auto.offset.reset=latest, a member skips what arrives before it has found its position.
    if (facts.share()) {
      shareOffsets(report);
    } else if (!facts.unowned().isEmpty()) {
      throw because(
          facts,
          "No member has %s yet. A consumer finds new partitions within metadata.max.age.ms (5 min)."
              .formatted(facts.unowned().get(0).name()));
    }
    for (Part part : facts.partitions()) {
      if (isOwned(part) && part.committed() == null && !isFetched(facts, part)) {
        throw because(
            facts,
            "No member has fetched %s-%d yet. A consumer fetches only while it polls."
                .formatted(part.topic(), part.partition()));
      }
    }
    return facts;
  }

  private static boolean hasPartitions(GroupFacts facts) {
    return facts.members().stream().anyMatch(member -> member.partitions() > 0);
  }

  private static boolean isOwned(Part part) {
    return part.owner() != null;
  }

  /** A fetch from before its owner joined is that of an earlier client with the same id. */
  private static boolean isFetched(GroupFacts facts, Part part) {
    Reader reader = part.reader();
    return reader != null
        && facts.members().stream()
            .anyMatch(one -> one.key().equals(part.owner()) && reader.agoMs() < one.knownMs());
  }

  /** By partition. It waits until the group has a start offset and a lag in each. */
  private Map<String, DescribeShareGroupOffsetsResponsePartition> shareOffsets(Report report)
      throws NotYet, InterruptedException {
    var request = new DescribeShareGroupOffsetsRequestData();
    request
        .groups()
        .add(new DescribeShareGroupOffsetsRequestGroup().setGroupId(group).setTopics(null));
    var sent = report.coordinator().send(request, 1, DescribeShareGroupOffsetsResponseData.class);
    Map<String, DescribeShareGroupOffsetsResponsePartition> offsets = new TreeMap<>();
    for (var topic : deadline.result("Reading its offsets", sent).groups().get(0).topics()) {
      for (var one : topic.partitions()) {
        String name = topic.topicName() + "-" + one.partitionIndex();
        if (one.errorCode() != Errors.NONE.code() || one.startOffset() < 0 || one.lag() < 0) {
          throw because(report.facts(), "It has no start offset in " + name + " yet.");
        }
        offsets.put(name, one);
      }
    }
    for (Part part : report.facts().unowned()) {
      if (!offsets.containsKey(part.name())) {
        throw because(report.facts(), "It has no start offset in " + part.name() + " yet.");
      }
    }
    if (offsets.isEmpty()) {
      throw because(report.facts(), "It has no start offsets yet.");
    }
    return offsets;
  }

  private Report report() throws NotYet, InterruptedException {
    // The coordinator resolves a subscription with its own metadata, which may lack a new topic.
    List<Topic> topics = List.copyOf(brokers.newest().node().cache().all());
    List<LocalBroker> current =
        brokers.all().stream()
            .filter(broker ->
                topics.stream()
                    .allMatch(topic -> broker.node().cache().find(topic.id()).isPresent()))
            .toList();
    Report report =
        queries().report(group).orElseThrow(() -> new NotYet("No running broker coordinates it."));
    if (report.facts().state().equals(GroupFacts.ABSENT)) {
      throw because(report.facts(), RunningBrokers.unknown("group", group, queries().groups()));
    } else if (!current.contains(report.coordinator())) {
      throw new NotYet("Its coordinator does not know all topics yet.");
    }
    return report;
  }

  String background() throws NotYet, InterruptedException {
    return new Sightings(queries()).ofClients(any -> true);
  }

  private BrokerQueries queries() {
    return new BrokerQueries(brokers, deadline);
  }

  private NotYet because(GroupFacts facts, String finding) {
    return new NotYet(() -> finding + new Sightings(queries()).explanation(facts));
  }
}
