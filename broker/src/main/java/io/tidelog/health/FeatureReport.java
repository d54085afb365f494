package io.tidelog.health;

import io.tidelog.health.Finding.Check;
import io.tidelog.health.Finding.Kind;
import io.tidelog.metrics.BackupProbe;
import io.tidelog.metrics.Probes;
import io.tidelog.metrics.RemoteProbe;
import io.tidelog.metrics.ShareWindow;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * What a broker reports about share groups, tiered storage and the backup, and its other problems.
 * An earlier version ignores the kinds that it does not know.
 *
 * @param used the checks of the features that have started on the broker
 * @param backup null without a backup location
 */
public record FeatureReport(Set<Check> used, List<Problem> problems, BackupProbe.Status backup) {
  static final FeatureReport NONE = new FeatureReport(Set.of(), List.of(), null);

  /** Twice as long as a record takes to reach the default delivery limit by expired locks. */
  private static final long BLOCKED_MS = TimeUnit.MINUTES.toMillis(5);

  /** An upload that fails may succeed in the next round, and one that runs may be throttled. */
  private static final long FAILING_UPLOAD_MS = TimeUnit.MINUTES.toMillis(1);

  private static final long SLOW_UPLOAD_MS = TimeUnit.MINUTES.toMillis(15);

  /** Leaves room for the rest of a detail. */
  private static final int MAX_GROUP_CHARS = 255;

  /**
   * A problem of one partition, or of the broker.
   *
   * @param topic empty for the broker
   * @param advice empty if it is the same for all problems of the kind
   */
  public record Problem(Kind kind, String topic, String detail, String advice) {
    public Problem(Kind kind, String topic, String detail) {
      this(kind, topic, detail, "");
    }
  }

  static FeatureReport of(Probes probes, List<Problem> others) {
    Set<Check> used = EnumSet.noneOf(Check.class);
    List<Problem> problems = new ArrayList<>(others);
    if (probes.remote().isPresent()) {
      RemoteProbe remote = probes.remote().get();
      used.add(Check.TIERING);
      String error = remote.storeError();
      if (error != null) {
        problems.add(
            new Problem(Kind.REMOTE_STORE_FAILING, "", "the remote store fails: " + error));
      }
      remote.uploads().stream()
          .filter(
              one -> one.waitingMs() >= (one.error() == null ? SLOW_UPLOAD_MS : FAILING_UPLOAD_MS))
          .sorted(Comparator.comparingLong(RemoteProbe.Uploads::copyLagBytes).reversed())
          .limit(Reporter.MAX_ENTRIES)
          .forEach(one -> problems.add(stuck(one)));
    }
    if (probes.shares().isPresent()) {
      used.add(Check.SHARES);
      probes.shares().get().windows(group -> true, 1).stream()
          .filter(window -> window.deadLetterError() != null || isBlocked(window))
          .sorted(Comparator.comparing(ShareWindow::group).thenComparing(InFlight.ORDER))
          .limit(Reporter.MAX_ENTRIES)
          .forEach(window -> problems.add(stuck(window)));
    }
    return new FeatureReport(used, problems, probes.backup().map(BackupProbe::status).orElse(null));
  }

  /** A first record that is available only waits for a consumer. */
  private static boolean isBlocked(ShareWindow window) {
    return window.blockedMs() >= BLOCKED_MS
        && !window.ranges().isEmpty()
        && window.ranges().get(0).state() != ShareWindow.State.AVAILABLE;
  }

  private static Problem stuck(RemoteProbe.Uploads uploads) {
    return new Problem(
        Kind.UPLOADS_STUCK,
        uploads.topic(),
        "%s-%d has uploaded nothing for %d min, and %,d MiB wait%s"
            .formatted(
                uploads.topic(),
                uploads.partition(),
                TimeUnit.MILLISECONDS.toMinutes(uploads.waitingMs()),
                uploads.copyLagBytes() >> 20,
                uploads.error() == null ? "" : ": " + uploads.error()));
  }

  private static Problem stuck(ShareWindow window) {
    String place =
        ("group %." + MAX_GROUP_CHARS + "s in %s-%d")
            .formatted(window.group(), window.topic(), window.partition());
    if (window.deadLetterError() != null) {
      String detail = place + " cannot write dead letters: " + window.deadLetterError();
      return new Problem(Kind.DEAD_LETTERS_STUCK, window.topic(), detail);
    }
    ShareWindow.Range first = window.ranges().get(0);
    return new Problem(
        Kind.SHARE_PARTITION_BLOCKED,
        window.topic(),
        "%s has waited for offset %d for %d min (%s, delivery count %d)"
            .formatted(
                place,
                first.firstOffset(),
                TimeUnit.MILLISECONDS.toMinutes(window.blockedMs()),
                Finding.nameOf(first.state()),
                first.deliveryCount()));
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
  private BackupProbe.Status backupAbout(Predicate<String> mayDescribe) {
    String error =
        Pattern.compile("([\\w.-]+)-\\d+")
            .matcher(backup.error())
            .replaceAll(name -> mayDescribe.test(name.group(1)) ? "$0" : "[hidden]");
    return new BackupProbe.Status(
        backup.writer(), backup.point(), backup.ageMs(), backup.isStale(), error);
  }
}
