package io.tidelog.tiered.log;

import java.util.Comparator;
import io.tidelog.health.FeatureReport;
import io.tidelog.metrics.RemoteProbe;
import java.util.stream.Stream;
import java.util.concurrent.TimeUnit;

import io.tidelog.health.FeatureReport.Problem;
import io.tidelog.health.Finding.Check;
import io.tidelog.health.Finding.Kind;

/** What health reports about a broker's tiered storage. */
public final class TierFindings {
  /** An upload that fails may succeed in the next round, and one that runs may be throttled. */
  private static final long FAILING_UPLOAD_MS = TimeUnit.MINUTES.toMillis(1);

  private static final long SLOW_UPLOAD_MS = TimeUnit.MINUTES.toMillis(15);


  private TierFindings() {}

  public static FeatureReport of(RemoteProbe remote) {
    return FeatureReport.of(
        Check.TIERING,
        Stream.concat(
            Stream.ofNullable(remote.storeError())
                .map(error -> new Problem(Kind.REMOTE_STORE_FAILING, "", "the remote store fails: " + error)),
            remote.uploads().stream()
                .filter(one -> one.waitingMs() >= (one.error() == null ? SLOW_UPLOAD_MS : FAILING_UPLOAD_MS))
                .sorted(Comparator.comparingLong(RemoteProbe.Uploads::copyLagBytes).reversed())
                .map(TierFindings::stuck)));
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

}
