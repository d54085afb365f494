package io.tidelog.coordinator.txn;

import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.coordinator.transaction.TransactionMetadata;
import org.apache.kafka.coordinator.transaction.TransactionState;
import org.apache.kafka.server.common.TransactionVersion;
import org.apache.kafka.timeline.SnapshotRegistry;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Aborts transactions that exceed their timeout, and expires unused transactional ids. */
final class TransactionExpiry {
  private static final Logger LOG = LoggerFactory.getLogger(TransactionExpiry.class);

  private final Supplier<TransactionVersion> version;
  private final LongSupplier newIds;
  private final long idExpirationMs;

  TransactionExpiry(
      Supplier<TransactionVersion> version, LongSupplier newIds, long idExpirationMs) {
    this.version = version;
    this.newIds = newIds;
    this.idExpirationMs = idExpirationMs;
  }

  /** Aborts the transactions that have timed out and returns them. */
  CoordinatorResult<List<TransactionMetadata>, TransactionRecord> abort(
      TransactionShard shard, long nowMs, long expiryMs) {
    Abort abort = new Abort(version.get(), newIds, nowMs);
    List<TransactionMetadata> aborted = new ArrayList<>();
    for (TransactionMetadata late :
        shard.selectActive(state -> isTimedOut(shard, state, expiryMs))) {
      try {
        aborted.add(abort.of(late));
      } catch (ApiException noIdAvailable) {
        LOG.debug(
            "No producer id is available; the next check aborts \"{}\"",
            late.transactionalId(),
            noIdAvailable);
      }
    }
    List<TransactionRecord> records = aborted.stream().map(TransactionRecord::of).toList();
    return new CoordinatorResult<>(records, aborted, null, true, false);
  }

  /** Logs aborts after they are committed. */
  static void log(List<TransactionMetadata> aborted) {
    for (TransactionMetadata late : aborted) {
      LOG.info(
          "Aborted transaction \"{}\": it exceeded its timeout of {} ms",
          late.transactionalId(),
          late.txnTimeoutMs());
    }
  }

  private static boolean isTimedOut(TransactionShard shard, TransactionMetadata state, long nowMs) {
    return state.state() == TransactionState.ONGOING
        && !state.isDistributedTwoPhaseCommitTxn()
        && shard.ageMs(state, nowMs) > state.txnTimeoutMs();
  }

  /** Writes tombstones for the expired transactional ids. */
  CoordinatorResult<Void, TransactionRecord> forget(TransactionShard shard, long nowMs) {
    long cutoffMs = nowMs - idExpirationMs;
    List<TransactionRecord> tombstones =
        shard
            .all(SnapshotRegistry.LATEST_EPOCH)
            .filter(state ->
                state.state().isExpirationAllowed() && state.txnLastUpdateTimestamp() <= cutoffMs)
            .map(state -> TransactionRecord.tombstone(state.transactionalId()))
            .toList();
    return new CoordinatorResult<>(tombstones, null, null, true, false);
  }
}
