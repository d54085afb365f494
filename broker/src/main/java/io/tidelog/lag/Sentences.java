package io.tidelog.lag;

import io.tidelog.lag.Cause.Kind;
import io.tidelog.lag.GroupFacts.Failure;
import io.tidelog.lag.GroupFacts.Part;
import io.tidelog.storage.text.Span;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The phrases that the rules share. */
final class Sentences {
  private static final int MAX_SHOWN = 5;

  private Sentences() {}

  static String describe(Failure one) {
    return "%s ago, %s got %s."
        .formatted(Span.of(one.trouble().agoMs()), one.caller(), one.trouble().describe());
  }

  static String waiting(Part part) {
    return "offset %d of %s has waited for %s."
        .formatted(part.log().next(), part.name(), Span.of(part.lagMs()));
  }

  /** Retention deletes whole segments, so it may take longer. */
  static String retention(long leftMs) {
    return leftMs == 0
        ? "retention can delete unread records at any time."
        : "retention deletes unread records in " + Span.of(leftMs) + " at the earliest.";
  }

  static Cause undecided(String summary, List<String> evidence, String next) {
    return new Cause(Kind.UNDECIDED, summary, evidence, next);
  }

  static <T> Optional<Cause> ifAny(
      List<T> found, Kind kind, String summary, Function<T, String> evidence, String next) {
    return found.isEmpty()
        ? Optional.empty()
        : Optional.of(new Cause(kind, summary, some(found.stream().map(evidence).toList()), next));
  }

  static <T> List<T> where(List<T> all, Predicate<T> property) {
    return all.stream().filter(property).toList();
  }

  static List<String> some(List<String> sentences) {
    int more = sentences.size() - MAX_SHOWN;
    return more <= 0
        ? sentences
        : Stream.concat(
                sentences.stream().limit(MAX_SHOWN), Stream.of("There are " + more + " more."))
            .toList();
  }

  static String names(List<Part> parts) {
    String first =
        parts.stream().limit(MAX_SHOWN).map(Part::name).collect(Collectors.joining(", "));
    return parts.size() > MAX_SHOWN
        ? first + " and " + (parts.size() - MAX_SHOWN) + " more"
        : first;
  }
}
