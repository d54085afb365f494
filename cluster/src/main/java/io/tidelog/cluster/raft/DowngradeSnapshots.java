package io.tidelog.cluster.raft;

import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.loader.LoaderManifest;
import org.apache.kafka.image.publisher.MetadataPublisher;
import org.apache.kafka.image.publisher.SnapshotGenerator;
import org.apache.kafka.server.fault.FaultHandler;

/**
 * Writes a snapshot as soon as a feature is turned off. A controller replays its log from the
 * latest snapshot on, and an older version stops at the record that turned on a feature which it
 * lacks.
 */
final class DowngradeSnapshots implements MetadataPublisher {
  private final SnapshotGenerator.Emitter emitter;
  private final AtomicReference<String> disabledReason;
  private final FaultHandler faults;
  private boolean isDue;

  DowngradeSnapshots(
      SnapshotGenerator.Emitter emitter,
      AtomicReference<String> disabledReason,
      FaultHandler faults) {
    this.emitter = emitter;
    this.disabledReason = disabledReason;
    this.faults = faults;
  }

  @Override
  public String name() {
    return "DowngradeSnapshots";
  }

  @Override
  public void onMetadataUpdate(MetadataDelta delta, MetadataImage image, LoaderManifest manifest) {
    isDue |=
        delta.featuresDelta() != null
            && delta.featuresDelta().changes().containsValue(Optional.empty());
    if (isDue && image.provenance().isOffsetBatchAligned() && disabledReason.get() == null) {
      isDue = false;
      try {
        emitter.maybeEmit(image);
      } catch (RuntimeException e) {
        RuntimeException unused =
            faults.handleFault("Cannot write a snapshot after a feature was turned off", e);
      }
    }
  }

  @Override
  public void close() {}
}
