package io.tidelog.replica;

import io.tidelog.disk.WouldBlockException;
import io.tidelog.healing.LostRangeTag;
import io.tidelog.healing.Replica;
import io.tidelog.replication.FollowerProgress;
import io.tidelog.replication.Leader;
import io.tidelog.replication.SkippingFetches;
import io.tidelog.storage.append.Appended;
import io.tidelog.storage.append.Appender;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.epoch.EpochEnd;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.heal.LogLosses;
import io.tidelog.storage.heal.RangeMarkers;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.CommitStatus;
import io.tidelog.storage.log.LogSyncs;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.ActiveProducer;
import io.tidelog.storage.producer.AppendSource;
import io.tidelog.storage.producer.EndTransactionMarker;
import io.tidelog.storage.producer.FirstBatch;
import io.tidelog.storage.producer.TransactionGuard;
import io.tidelog.storage.replica.LogReplica;
import io.tidelog.storage.scan.LostOffsetsException;
import io.tidelog.storage.view.LogSlice;
import io.tidelog.storage.view.LogView;
import io.tidelog.storage.view.OffsetAtTime;
import io.tidelog.storage.view.ReadUpTo;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import org.apache.kafka.common.errors.NotEnoughReplicasException;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.metadata.PartitionRegistration;

/**
 * A partition as of one metadata image, in the role that this broker has for it. Handlers and
 * coordinators use only this interface, so they work alike on a single node and in a cluster.
 *
 * <p>The defaults describe a replica that does not lead. A method without a comment works like the
 * method of the same name in {@link PartitionLog}.
 */
public sealed interface Partition extends Replica
    permits SoleReplica, LeaderReplica, FollowerReplica, ElectedReplica, IdleReplica, NotHosted {
  @Override
  int index();

  /** Its leader, replicas and ISR in the metadata. */
  @Override
  PartitionRegistration state();

  /**
   * The local log, for the code that manages or inspects replicas. It is closed when the replica is
   * removed.
   *
   * @throws NotLeaderOrFollowerException this broker has no replica
   */
  @Override
  PartitionLog log();

  // ---- Role

  /** The epoch for appends and for validating a client's epoch. */
  @Override
  default int leaderEpoch() {
    return state().leaderEpoch;
  }

  /** Whether this broker has a replica. */
  @Override
  default boolean isLocal() {
    return true;
  }

  /** Whether both have the same local log, in whatever roles. */
  default boolean isSameReplica(Partition other) {
    return isLocal() && other.isLocal() && log() == other.log();
  }

  /** Whether this broker was the leader in this value's image. */
  @Override
  default boolean isLeader() {
    return false;
  }

  /** Whether this broker is elected, but serves nobody until it knows where its log ends. */
  default boolean isBecomingLeader() {
    return false;
  }

  /**
   * Whether this broker still leads in this value's epoch. If so, the log was not truncated since
   * the epoch began, so ask after a read.
   */
  @Override
  default boolean isStillLeader() {
    return false;
  }

  /**
   * Like {@link #isStillLeader}, but also true if this broker has gone on to lead the next epochs.
   */
  default boolean hasStayedLeader() {
    return isStillLeader();
  }

  /** Whether another leader or leader epoch has taken over, or is about to. */
  default boolean isFenced() {
    return !isStillLeader();
  }

  /** The in-sync replicas. A leader learns of a change before the metadata shows it. */
  default int[] isr() {
    return state().isr.clone();
  }

  /** The progress of the other replicas; empty unless this broker leads. */
  default List<FollowerProgress> followers() {
    return List.of();
  }

  /** Records a follower's fetch, after {@link #divergence} has found none. */
  default Errors onFollowerFetch(int replicaId, long brokerEpoch, long offset, long startOffset) {
    return Errors.NOT_LEADER_OR_FOLLOWER;
  }

  /**
   * Lets a session's fetches stand for a follower that has the whole log. Returns false if the
   * leader must see each fetch. The listeners are called when that may have become necessary.
   */
  default boolean trySkipFollower(int replicaId, SkippingFetches fetches) {
    return false;
  }

  /** See {@link Leader#hurriesHighWatermark}. */
  default boolean hurriesHighWatermark() {
    return false;
  }

  // ---- The local replica

  @Override
  default TopicPartition topicPartition() {
    return log().topicPartition();
  }

  default LogSettings settings() {
    return log().settings();
  }

  default Path directory() {
    return log().directory();
  }

  default long sizeBytes() {
    return log().sizeBytes();
  }

  @Override
  default boolean isClosed() {
    return log().isClosed();
  }

  default void addListener(PartitionListener listener) {
    log().addListener(listener);
  }

  default void removeListener(PartitionListener listener) {
    log().removeListener(listener);
  }

  // ---- Appending

  /** The same object in every role of a replica, so offers that are grouped by it stay in order. */
  default Appender appender() {
    return log();
  }

  /** Appends a coordinator's batch in this value's epoch. */
  default Appended appendState(ByteBuffer batch, TransactionGuard guard) throws IOException {
    return log().append(batch, leaderEpoch(), AppendSource.COORDINATOR, guard);
  }

  default Appended appendMarker(EndTransactionMarker marker) throws IOException {
    if (log().isHeld()) {
      throw Errors.NOT_LEADER_OR_FOLLOWER.exception();
    }
    return log().appendMarker(marker, leaderEpoch());
  }

  default boolean canAppendAtOnce(int maxBytes) {
    return log().appender().canAppendAtOnce(maxBytes);
  }

  default Runnable markBlocked() {
    return log().appender().markBlocked();
  }

  /**
   * The guard for a batch that starts a transaction here; empty if the transaction is open.
   *
   * @throws WouldBlockException another thread holds the log's lock, and this one may not wait
   */
  default Optional<TransactionGuard> guardTransaction(
      FirstBatch batch, String client, boolean mayWait) {
    return log().transactions().guardTransactionOf(client, batch, mayWait);
  }

  /** Reserves space for the state of a transaction's producer, within a client's share. */
  default void claimProducer(long producerId, String client) {
    log().transactions().claimProducer(producerId, client);
  }

  default List<ActiveProducer> activeProducers() {
    return log().transactions().activeProducers();
  }

  default Optional<ActiveProducer> activeProducer(long producerId) {
    return log().transactions().activeProducer(producerId);
  }

  default Optional<EndTransactionMarker.Outcome> transactionOutcome(long producerId, long offset)
      throws IOException {
    return log().transactions().transactionOutcome(producerId, offset);
  }

  /** See {@code LogStart.plan}. Call {@link #advanceStart} afterwards. */
  default void planStart(long offset) {
    log().logStart().plan(offset);
  }

  default void advanceStart(long offset) throws IOException {
    log().logStart().advanceAfterPlan(offset);
  }

  /**
   * Writes the shared checkpoint on this thread, and leaves the rest of {@link #advanceStart} to a
   * job, so that many partitions sync at the same time.
   */
  default CompletableFuture<Void> advanceStartSoon(long offset) {
    try {
      log().logStart().savePlan();
    } catch (IOException | RuntimeException e) {
      log().logStart().applyPlanSoon();
      return CompletableFuture.failedFuture(e);
    }
    return submit(() -> {
      advanceStart(offset);
      return null;
    });
  }

  // ---- Committing

  /** Whether this broker leads, and another has a replica. */
  default boolean hasFollowers() {
    return false;
  }

  /** Whether this broker leads, and is about to pass that on to an in-sync replica. */
  default boolean isHandingOver() {
    return false;
  }

  /** Whether another broker is known to lead, although this one's metadata does not say so. */
  default boolean isDeposed() {
    return false;
  }

  /**
   * Whether an append may be acknowledged before its commit. It may not while another broker could
   * lead without this one knowing. The listeners are called when it is time to ask again.
   */
  default boolean tryAcknowledge(long lastOffset) {
    return true;
  }

  /**
   * Call this before an append that will wait for its commit.
   *
   * @throws NotLeaderOrFollowerException this broker is not the leader
   * @throws NotEnoughReplicasException the ISR is smaller than min.insync.replicas
   */
  default void requireMinIsr() {
    if (!hasStayedLeader()) {
      throw Errors.NOT_LEADER_OR_FOLLOWER.exception();
    }
  }

  /** Whether the offsets below this one are committed, and hold what this epoch put there. */
  default boolean isCommitted(long endOffset) {
    return log().commitStatus(leaderEpoch(), endOffset) == CommitStatus.COMMITTED;
  }

  /**
   * The result so far of an append in this epoch, which outlasts the epoch if the leader stays. It
   * is REQUEST_TIMED_OUT while the high watermark may still pass the offset, and
   * KAFKA_STORAGE_ERROR if the log was closed before that.
   */
  default Errors commitResult(long lastOffset) {
    boolean isClosed = isClosed(); // Read first: a clean close commits what it has synced.
    return switch (log().commitStatus(leaderEpoch(), lastOffset + 1)) {
      case COMMITTED -> Errors.NONE;
      case FENCED -> Errors.NOT_LEADER_OR_FOLLOWER;
      case PENDING -> isClosed ? Errors.KAFKA_STORAGE_ERROR : Errors.REQUEST_TIMED_OUT;
    };
  }

  /**
   * Completes when {@link #commitResult} is final, on the thread that changed the log, and fails
   * with the exception of its error. It has no timeout. Cancel the future to stop waiting.
   */
  default CompletableFuture<Void> awaitCommit(long lastOffset) {
    return HighWatermarkWaiter.await(this, lastOffset);
  }

  /** Like {@link #awaitCommit}, for all that an earlier leader may have acknowledged. */
  default CompletableFuture<Void> awaitInheritedRecords() {
    return awaitCommit(offsets().end() - 1);
  }

  // ---- Offsets

  /** The log start offset, last stable offset, high watermark and log end offset at one moment. */
  default LogView offsets() {
    return log().view();
  }

  /** False if another replica may have reported a higher high watermark than this one has. */
  default boolean isHighWatermarkCurrent() {
    return false;
  }

  /** The lowest log start offset of this replica and its live followers; -1 if one is unknown. */
  default long lowWatermark(IntPredicate isAlive) {
    return offsets().start();
  }

  default OffsetAtTime offsetAtTime(long timestampMs, ReadUpTo bound) throws IOException {
    return log().offsetAtTime(timestampMs, bound);
  }

  default OffsetAtTime offsetOfMaxTimestamp() throws IOException {
    return log().offsetOfMaxTimestamp();
  }

  default int epochAt(long offset) {
    return log().epochAt(offset);
  }

  default int latestEpoch() {
    return log().latestEpoch();
  }

  /** Records for health that a group will skip the new records at these offsets. */
  default void reuses(OffsetRange range) {
    LogLosses.of(log()).reuses(range);
  }

  /** Makes this replica's records durable. */
  default CompletableFuture<Void> flush() {
    return log().syncs().flush();
  }

  /** Runs work that syncs on another thread, so that no other partition waits for it. */
  default <T> CompletableFuture<T> submit(LogSyncs.Job<T> job) {
    return log().syncs().submit(job);
  }

  /** See {@link io.tidelog.storage.heal.LogLosses#hasDamageFrom}. */
  default boolean hasDamageFrom(long offset) {
    return LogLosses.of(log()).hasDamageFrom(offset);
  }

  /** The end offset of an epoch. The current epoch ends at the log end, even if it is empty. */
  default EpochEnd endOfEpoch(int epoch) {
    long logEnd = offsets().end(); // Read first: an append may begin the current epoch.
    int latest = latestEpoch();
    if (epoch == leaderEpoch()) {
      return new EpochEnd(epoch, logEnd);
    } else if (latest < epoch && epoch < leaderEpoch()) {
      // A single node records its epoch at the first append. "Unknown" would reset the consumer.
      return new EpochEnd(latest < 0 ? epoch : latest, logEnd);
    }
    return log().endOfEpoch(epoch);
  }

  /** For a past epoch, the offset from which all records have a later epoch. */
  default long endOfEarlierEpoch(int epoch) {
    long logEnd = offsets().end(); // Read first: an append may begin the current epoch.
    long end = log().endOfEpoch(epoch).endOffset();
    return end < 0 ? logEnd : Math.min(end, logEnd);
  }

  /**
   * The last epoch that a reader's log may share with this one, and its end offset.
   *
   * @return null if the logs have not diverged
   */
  default EpochEnd divergence(int lastFetchedEpoch, long fetchOffset) {
    return Leader.diverging(log(), lastFetchedEpoch, fetchOffset);
  }

  // ---- Reading

  /** Throws while the log waits for its backup to show where it ends. */
  default void requireEnd() throws LostOffsetsException {
    LogHealing.of(log()).requireEnd();
  }

  /** Whether a read has failed at this offset for good, as opposed to until it is restored. */
  default boolean isLostEverywhere(long offset) {
    return false;
  }

  /**
   * The end of the lost offsets that a read at this offset has met, for another replica.
   *
   * @param isForFollower whether that replica would continue its log after them
   * @return null if there are none, or if the follower must wait for them
   */
  default LostRangeTag lostRangeAt(long offset, boolean isForFollower) {
    return isForFollower ? null : LostRangeTag.at(log(), offset);
  }

  /** For another replica, the {@link RangeMarkers} of those offsets. It reads the disk. */
  default byte[] lostMarkersAt(long offset) throws IOException {
    return RangeMarkers.encode(log(), offset);
  }

  /**
   * Reports to another replica that the last leader epochs may be a guess; null if they are not.
   */
  default LostRangeTag openEnd() {
    return LostRangeTag.ofOpenEnd(log());
  }

  /** Every tombstone and marker that a follower can have missed is below this offset. */
  default long expiredBelow() {
    return log().isReplica() ? LogReplica.of(log()).compactedCopy().expiredBelow() : 0;
  }

  /**
   * A lost range that a follower may have, and that this leader has not asked it for yet.
   *
   * @param end the follower's fetch offset
   * @return null if there is none
   */
  default LostRangeTag lostRangeWantedFrom(int replicaId, long end) {
    return null;
  }

  /**
   * Reads on an event loop.
   *
   * @throws WouldBlockException the read must complete later: a worker calls {@link #read}
   */
  default LogSlice tryRead(long offset, int maxBytes, ReadUpTo bound) throws IOException {
    return log().tryRead(offset, maxBytes, bound);
  }

  default LogSlice read(long offset, int maxBytes, ReadUpTo bound) throws IOException {
    return log().readChecked(offset, maxBytes, bound);
  }

  default int load(LogSlice slice, long offset, int maxAheadBytes) {
    return log().load(slice, offset, maxAheadBytes);
  }

  default boolean needsReadAhead(LogSlice slice, long offset, int maxAheadBytes) {
    return log().needsReadAhead(slice, offset, maxAheadBytes);
  }

  default void readAhead(LogSlice slice, long offset, int maxAheadBytes, BooleanSupplier mustStop) {
    log().readAhead(slice, offset, maxAheadBytes, mustStop);
  }

  // ---- Tiered storage

  /** The broker's remote store. */
  default RemoteLogs remote() {
    return RemoteLogs.NONE;
  }

  /** Whether only the remote store has this offset. {@link #read} rejects it as out of range. */
  default boolean isRemote(long offset) {
    LogView view = offsets();
    return offset < view.localStart() && offset >= view.start();
  }

  /**
   * Reads at least one batch from the remote store, without blocking. The result is empty above the
   * fetch quota or the memory limit, and must be released. Cancel the future to stop waiting.
   */
  default CompletableFuture<LogSlice> readRemote(long offset, int maxBytes, ReadUpTo bound) {
    return remote().call(tier -> tier.read(log(), offset, maxBytes, bound));
  }

  /**
   * Like {@link #offsetAtTime}, below the local start offset. A result here precedes a local one.
   * Search the local records first, or a segment that is deleted in between is missed.
   */
  default CompletableFuture<OffsetAtTime> searchRemote(long timestampMs) {
    return isRemote(offsets().start())
        ? remote().call(tier -> tier.search(log(), timestampMs))
        : CompletableFuture.completedFuture(OffsetAtTime.NONE);
  }

  /** The last offset of this log that is in the remote store, or -1. */
  default CompletableFuture<Long> lastUploaded() {
    return remote().covers(log())
        ? remote().call(tier -> tier.lastUploaded(log()))
        : CompletableFuture.completedFuture(-1L);
  }
}
