package io.tidelog.lag;

import io.tidelog.activity.Progress.Loss;
import io.tidelog.health.FeatureReport.Problem;
import io.tidelog.health.Finding;
import io.tidelog.lag.GroupFacts.Part;
import io.tidelog.storage.text.Escape;
import io.tidelog.storage.text.Plural;
import io.tidelog.storage.text.Span;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The offsets that were deleted before a group read them. The rule of health is the same. */
final class Deletions {
  private static final int MAX_GROUP_CHARS = 255;

  private record Gone(String topic, long offsets, String sentence) {}

  private Deletions() {}

  private static List<Gone> of(GroupFacts group) {
    List<Gone> all = new ArrayList<>();
    Map<String, Long> countedTo = new HashMap<>();
    for (Loss loss : group.losses()) {
      String name = loss.topic() + "-" + loss.partition();
      countedTo.put(name, loss.startOffset());
      all.add(
          new Gone(
              loss.topic(),
              loss.offsets(),
              "A consumer found %s of %s deleted, the last %s ago."
                  .formatted(
                      Plural.grouped(loss.offsets(), "offset"), name, Span.of(loss.agoMs()))));
    }
    for (Part part : group.wanted()) {
      long offsets = part.deletedFrom(countedTo.getOrDefault(part.name(), 0L));
      if (offsets > 0) {
        all.add(
            new Gone(
                part.topic(),
                offsets,
                "%s starts at offset %d, and the group has committed %d."
                    .formatted(part.name(), part.log().start(), part.committed())));
      }
    }
    return all;
  }

  static Optional<Cause> cause(GroupFacts group) {
    List<Gone> all = of(group);
    if (all.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new Cause(
            Cause.Kind.RECORDS_DELETED,
            "The log has deleted %s that the group had not read."
                .formatted(Plural.grouped(all.stream().mapToLong(Gone::offsets).sum(), "offset")),
            Sentences.some(all.stream().map(Gone::sentence).toList()),
            "Those records are gone, unless a backup has them. A consumer continues by its auto.offset.reset, and with latest it also skips the records that remain. Raise the topic's retention.ms or retention.bytes, or make the group faster."));
  }

  /** One for each topic. A group without members has none. */
  static List<Problem> problems(GroupFacts group) {
    Map<String, Long> byTopic = new TreeMap<>();
    if (!group.members().isEmpty()) {
      of(group).forEach(gone -> byTopic.merge(gone.topic, gone.offsets, Long::sum));
    }
    String name = Escape.of(group.group(), MAX_GROUP_CHARS, null);
    List<Problem> problems = new ArrayList<>();
    byTopic.forEach((topic, offsets) ->
        problems.add(
            new Problem(
                Finding.Kind.GROUP_LOSING_RECORDS,
                topic,
                "topic %s has deleted %s that group %s had not read"
                    .formatted(topic, Plural.grouped(offsets, "offset"), name))));
    return problems;
  }
}
