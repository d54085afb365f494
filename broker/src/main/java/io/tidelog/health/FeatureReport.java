package io.tidelog.health;

import io.tidelog.health.Finding.Check;
import io.tidelog.health.Finding.Kind;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The problems that a broker finds by itself, most of them in its features. An earlier version
 * ignores the kinds that it does not know.
 *
 * @param used the checks of the features that have started on the broker
 * @param backup null without a backup location
 */
public record FeatureReport(Set<Check> used, List<Problem> problems, BackupStatus backup) {
  public static final FeatureReport NONE = new FeatureReport(Set.of(), List.of(), null);

  /**
   * A problem of one partition, or of the broker.
   *
   * @param topic empty for the broker
   * @param advice empty if it is the same for all problems of the kind
   * @param awaitedPartition the partition of the topic whose leader the broker waits for
   */
  public record Problem(
      Kind kind, String topic, String detail, String advice, OptionalInt awaitedPartition) {
    public Problem(Kind kind, String topic, String detail, String advice) {
      this(kind, topic, detail, advice, OptionalInt.empty());
    }

    public Problem(Kind kind, String topic, String detail) {
      this(kind, topic, detail, "");
    }
  }

  /** The report of a feature with its own check. It has the first 1,000 problems. */
  public static FeatureReport of(Check check, Stream<Problem> problems) {
    return new FeatureReport(Set.of(check), problems.limit(Reporter.MAX_ENTRIES).toList(), null);
  }

  FeatureReport and(FeatureReport other) {
    return new FeatureReport(
        Stream.concat(used.stream(), other.used.stream())
            .collect(Collectors.toCollection(LinkedHashSet::new)),
        Stream.concat(problems.stream(), other.problems.stream()).toList(),
        backup == null ? other.backup : backup);
  }

  FeatureReport about(Predicate<String> mayDescribe) {
    return new FeatureReport(
        used,
        problems.stream()
            .filter(one -> one.topic().isEmpty() || mayDescribe.test(one.topic()))
            .toList(),
        backup == null ? null : backupAbout(mayDescribe));
  }

  /** An error names a partition as its directory is named. */
  private BackupStatus backupAbout(Predicate<String> mayDescribe) {
    String error =
        Pattern.compile("([\\w.-]+)-\\d+")
            .matcher(backup.error())
            .replaceAll(name -> mayDescribe.test(name.group(1)) ? "$0" : "[hidden]");
    return new BackupStatus(
        backup.writer(),
        backup.point(),
        backup.ageMs(),
        backup.isStale(),
        error,
        backup.awaitedBroker());
  }
}
