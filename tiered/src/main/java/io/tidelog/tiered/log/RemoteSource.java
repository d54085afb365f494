package io.tidelog.tiered.log;

import io.tidelog.healing.RestoreSource;
import io.tidelog.storage.heal.SourceId;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.tiered.metadata.RemoteSegment;
import io.tidelog.tiered.metadata.RemoteSegments;
import io.tidelog.tiered.read.Batches;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;

/** Supplies lost local batches from the remote segments that are in the log's {@link Lineage}. */
record RemoteSource(Services services, PartitionLog log) implements RestoreSource {
  private static final int READ_BYTES = 1 << 20;

  @Override
  public SourceId id() {
    return SourceId.Copy.REMOTE_STORE;
  }

  @Override
  public CompletableFuture<PartitionData> fetch(long offset, boolean wantsMarkers) {
    return services
        .catchUp(log)
        .thenCompose(segments -> services.reader.submit(() -> read(segments, offset)))
        .handleAsync(
            (response, failure) -> {
              services.isStoreSuspect |= failure != null;
              services.restoreError =
                  failure == null
                      ? null
                      : services.report(
                          log.topicPartition(),
                          "restoring lost offsets",
                          failure,
                          services.restoreError);
              return response;
            },
            services.local);
  }

  private PartitionData read(RemoteSegments segments, long offset) throws IOException {
    Lineage.Piece piece =
        new Lineage(log, segments.finished())
            .pieces().stream().filter(each -> each.to() > offset).findFirst().orElse(null);
    if (piece == null || piece.from() > offset) {
      if (!segments.isComplete()) {
        throw new IOException("the list of its remote segments is incomplete");
      }
      return RestoreSource.lacking(piece == null ? Long.MAX_VALUE : piece.from());
    }
    RemoteSegment segment = piece.segment();
    Batches batches =
        services.reader.read(segment.toKafka(), offset, piece.to(), READ_BYTES, true, last -> null);
    return batches.bytes().hasRemaining()
        ? RestoreSource.of(batches.bytes(), offset, piece.to(), log, List.of())
        : RestoreSource.lacking(piece.to());
  }

  @Override
  public String toString() {
    return "the remote store";
  }
}
