package io.tidelog.share;

import io.tidelog.health.FeatureReport;
import io.tidelog.health.FeatureReport.Problem;
import io.tidelog.health.Finding;
import io.tidelog.health.Finding.Check;
import io.tidelog.health.Finding.Kind;
import io.tidelog.metrics.ShareProbe;
import io.tidelog.metrics.ShareWindow;
import java.util.Comparator;
import java.util.concurrent.TimeUnit;

/** What health reports about a broker's share partitions. */
public final class ShareFindings {
  /** Twice the time in which expired locks bring a record to the default delivery limit. */
  private static final long BLOCKED_MS = TimeUnit.MINUTES.toMillis(5);

  /** Leaves space for the rest of a finding's detail. */
  private static final int MAX_GROUP_CHARS = 255;

  private ShareFindings() {}

  public static FeatureReport of(ShareProbe shares) {
    return FeatureReport.of(
        Check.SHARES,
        shares.windows(group -> true, 1).stream()
            .filter(window -> window.deadLetterError() != null || isBlocked(window))
            .sorted(Comparator.comparing(ShareWindow::group).thenComparing(InFlight.ORDER))
            .map(ShareFindings::stuck));
  }

  /** A first record that is available only waits for a consumer. */
  private static boolean isBlocked(ShareWindow window) {
    return window.blockedMs() >= BLOCKED_MS
        && !window.ranges().isEmpty()
        && window.ranges().get(0).state() != ShareWindow.State.AVAILABLE;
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
}
