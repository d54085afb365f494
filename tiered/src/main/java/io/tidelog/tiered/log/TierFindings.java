package io.tidelog.tiered.log;

import io.tidelog.feature.TierSpec;
import io.tidelog.health.FeatureReport;
import io.tidelog.health.FeatureReport.Problem;
import io.tidelog.health.Finding.Kind;
import io.tidelog.metrics.RemoteProbe;
import io.tidelog.objectstore.owner.Ownership;
import io.tidelog.tiered.read.RemoteDamage;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;

/** What health reports about a broker's tiered storage. */
public final class TierFindings {
  /** An upload that fails may succeed in the next round, and one that runs may be throttled. */
  private static final long FAILING_UPLOAD_MS = TimeUnit.MINUTES.toMillis(1);

  private static final long SLOW_UPLOAD_MS = TimeUnit.MINUTES.toMillis(15);

  private TierFindings() {}

  public static FeatureReport of(RemoteProbe remote, List<RemoteDamage.Entry> damage) {
    return FeatureReport.of(
        TierSpec.CHECK,
        Stream.concat(
            Stream.concat(
                Stream.ofNullable(remote.storeError()).map(TierFindings::failing),
                damage.stream().map(TierFindings::damaged)),
            remote.uploads().stream()
                .filter(one ->
                    one.waitingMs() >= (one.error() == null ? SLOW_UPLOAD_MS : FAILING_UPLOAD_MS))
                .sorted(Comparator.comparingLong(RemoteProbe.Uploads::copyLagBytes).reversed())
                .map(TierFindings::stuck)));
  }

  private static Problem failing(String error) {
    String detail = "the remote store fails: " + error;
    return error.contains(Ownership.REJECTED)
        ? new Problem(
            TierSpec.REMOTE_STORE_FAILING,
            "",
            detail,
            "Remote reads work. This node uploads and deletes nothing, so its local segments stay.")
        : new Problem(TierSpec.REMOTE_STORE_FAILING, "", detail);
  }

  private static Problem damaged(RemoteDamage.Entry entry) {
    RemoteLogSegmentMetadata segment = entry.segment();
    TopicIdPartition partition = segment.topicIdPartition();
    String detail =
        "the remote segment of %s with offsets %d to %d is damaged: %s"
            .formatted(
                partition.topicPartition(),
                segment.startOffset(),
                segment.endOffset(),
                entry.message());
    return entry.stopsConsumers()
        ? new Problem(
            Kind.OFFSETS_UNAVAILABLE,
            partition.topic(),
            detail,
            "Consumers fail there. Put the object back, or move the consumers past it. `tidelog verify --config` checks the whole store.")
        : new Problem(
            TierSpec.REMOTE_OBJECT_DAMAGED,
            partition.topic(),
            detail,
            "Its records are still served, but more slowly, and Kafka cannot read them. Put the object back. `tidelog verify --config` checks the whole store.");
  }

  private static Problem stuck(RemoteProbe.Uploads uploads) {
    return new Problem(
        TierSpec.UPLOADS_STUCK,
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
