package io.tidelog.replication;

import io.tidelog.checkpoint.TopicId;
import io.tidelog.checkpoint.TopicPartition;
import io.tidelog.log.EpochEnd;
import io.tidelog.log.LogClosedException;
import io.tidelog.log.LogSlice;
import io.tidelog.log.LogView;
import io.tidelog.log.OffsetOutOfRangeException;
import io.tidelog.log.PartitionLog;
import io.tidelog.log.ReadUpTo;
import io.tidelog.replication.SimController.Image;
import io.tidelog.segment.CorruptLogException;
import io.tidelog.store.LogStore;
import io.tidelog.store.ReplicaSettings;
import io.tidelog.store.Scheduler;
import io.tidelog.store.StoreSettings;
import io.tidelog.store.Surroundings;
import io.tidelog.testkit.PowerCut;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.message.AlterPartitionResponseData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.metadata.PartitionRegistration;

/**
 * One incarnation of a simulated broker: a real store on a {@link SimDisk}, the real {@link Leader}
 * and {@link Follower}, and the little that a fetcher and a Fetch handler do around them.
 */
final class SimNode implements LeaderHost {
  static final Path DATA = Path.of("/data");
  static final TopicPartition PARTITION = new TopicPartition("orders", 0);
  private static final TopicId TOPIC_ID = new TopicId(7, 7);
  private static final long MAX_LAG_MS = 500;
  private static final long REQUEST_TIMEOUT_MS = 200;

  final int id;
  final SimDisk disk;
  private final Simulation sim;
  private final SimEvents events;
  private LogStore store;
  private long brokerEpoch = -1;
  private Image image;
  private Follower follower;
  private long requestId;
  private long lastImageDueMs;

  PartitionLog log;
  Leader leader;
  boolean isUp = true;

  /** The follower sends nothing until then. */
  long pausedUntilMs;

  /** Nothing from the controller arrives until then. */
  long deafUntilMs;

  /** The records below this offset have been compared with the committed ones. */
  long checkedTo;

  /** The last fetch that this incarnation sent. */
  Fetch lastFetch;

  record Fetch(
      int leaderId,
      int leaderEpoch,
      int replicaId,
      long brokerEpoch,
      long offset,
      int lastFetchedEpoch,
      long startOffset) {}

  /** Work of this broker. */
  @FunctionalInterface
  interface Work {
    void run() throws IOException;
  }

  SimNode(Simulation sim, int id, SimDisk disk) {
    this.sim = sim;
    this.events = sim.events;
    this.id = id;
    this.disk = disk;
  }

  /** Runs work unless the broker is down. A power cut or a failed log ends the broker. */
  void run(Work work) {
    if (!isUp) {
      return;
    }
    try {
      work.run();
    } catch (PowerCut cut) {
      sim.down(this, "power cut");
    } catch (IOException e) {
      if (!sim.hasFullDisk(this)) {
        throw new UncheckedIOException(e);
      }
    } catch (LogClosedException e) {
      if (!sim.hasFullDisk(this)) {
        throw e;
      }
    }
    if (isUp && log != null && log.isClosed()) {
      sim.down(this, "log failed");
    }
  }

  private void after(long delayMs, Work work) {
    events.after(delayMs, () -> run(work));
  }

  private void every(long periodMs, Work work) {
    after(
        periodMs,
        () -> {
          every(periodMs, work);
          work.run();
        });
  }

  // ---- Lifecycle

  /** Recovers the log, and returns the broker epoch to register with. */
  long open() throws IOException {
    StoreSettings settings =
        new StoreSettings(partition -> sim.logSettings, 3_000, 1_000, 4_000, 1)
            .withReservedBytes(0)
            .withTopicIds(partition -> TOPIC_ID)
            .inCluster(new ReplicaSettings(700, sim.isFsync));
    Surroundings around =
        new Surroundings(
            disk,
            events.clock,
            events.random,
            new Background(),
            (kind, sentence) -> sim.happened(this, sentence));
    store = LogStore.open(List.of(DATA), settings, around);
    log =
        store.find(PARTITION).isPresent()
            ? store.find(PARTITION).orElseThrow()
            : store.create(PARTITION, TOPIC_ID, sim.logSettings);
    checkedTo = log.view().highWatermark();
    return store.previousBrokerEpoch();
  }

  void registered(long epoch, Image first) {
    brokerEpoch = epoch;
    store.registeredAs(epoch);
    apply(first);
    every(MAX_LAG_MS / 4, this::tick);
  }

  boolean isRegistered() {
    return image != null;
  }

  void shutDown() throws IOException {
    endRole();
    store.close();
  }

  private void tick() {
    if (leader != null) {
      leader.tick();
    }
    sim.controller.setOffline(id, log.firstLostOffset() >= 0);
  }

  /** Images arrive late, but in order. */
  void deliver(Image next) {
    if (isUp && isRegistered()) {
      long dueMs = Math.max(events.nowMs() + events.latencyMs(), deafUntilMs);
      lastImageDueMs = Math.max(lastImageDueMs, dueMs);
      after(lastImageDueMs - events.nowMs(), () -> apply(next));
    }
  }

  private void apply(Image next) {
    PartitionRegistration state = next.partition();
    boolean isNewEpoch = image == null || image.partition().leaderEpoch != state.leaderEpoch;
    image = next;
    if (!isNewEpoch) {
      if (leader != null) {
        leader.update(state, sim.minIsr);
      }
      return;
    }
    endRole();
    if (state.leader == id) {
      events.note("node %d leads epoch %d: %s".formatted(id, state.leaderEpoch, log.view()));
      leader = Leader.begin(log, id, state, sim.minIsr, this, sim.flaw::rules);
    } else if (state.leader >= 0) {
      follower = Follower.begin(log, state.leaderEpoch);
      fetchAfter(0);
    }
  }

  private void endRole() {
    requestId++;
    if (leader != null) {
      leader.close();
    }
    if (follower != null) {
      follower.close();
    }
    leader = null;
    follower = null;
  }

  // ---- Follower

  /** Ends the wait for the request under way, as a client does when it times out. */
  private void fetchAfter(long delayMs) {
    long expected = ++requestId;
    after(
        Math.max(delayMs, pausedUntilMs - events.nowMs()),
        () -> {
          if (requestId == expected) {
            fetch();
          }
        });
  }

  private void fetch() throws IOException {
    fetchAfter(REQUEST_TIMEOUT_MS);
    long sentId = requestId;
    Follower sender = follower;
    sender.sync();
    Fetch request =
        new Fetch(
            image.partition().leader,
            sender.leaderEpoch(),
            id,
            brokerEpoch,
            sender.fetchOffset(),
            sender.lastFetchedEpoch(),
            sender.logStartOffset());
    lastFetch = request;
    sim.replayGhost(id);
    if (events.fault(3)) {
      sim.send(request, response -> {});
    }
    sim.send(
        request,
        response ->
            run(
                () -> {
                  if (requestId == sentId || sender != follower) {
                    onResponse(sender, request, response);
                  }
                }));
  }

  private void onResponse(Follower sender, Fetch request, FetchResponseData.PartitionData response)
      throws IOException {
    long endBefore = log.view().end();
    Follower.Next next = sender.onFetch(request.offset, response);
    if (sender != follower) {
      sim.check(next == Follower.Next.STOP, "a follower of an old epoch stops");
      return;
    }
    SimNode other = sim.node(request.leaderId);
    if (next == Follower.Next.LIST_OFFSETS && other.leads(request.leaderEpoch)) {
      next = sender.onLeaderOffsets(other.log.view().start(), other.log.view().end());
      sim.count("list offsets");
    }
    if (log.view().end() < endBefore) {
      events.note("node %d truncates from %d: %s".formatted(id, endBefore, log.view()));
      sim.count("truncation");
    }
    checkedTo = Math.min(checkedTo, log.view().highWatermark());
    boolean isIdle = next != Follower.Next.FETCH || log.view().end() == endBefore;
    fetchAfter(isIdle ? events.random.nextInt(10, 40) : 0);
  }

  // ---- Leader

  boolean leads(int leaderEpoch) {
    return isUp && leader != null && leader.leaderEpoch() == leaderEpoch;
  }

  FetchResponseData.PartitionData serve(Fetch request) throws IOException {
    FetchResponseData.PartitionData response = new FetchResponseData.PartitionData();
    if (!leads(request.leaderEpoch)) {
      return response.setErrorCode(Errors.NOT_LEADER_OR_FOLLOWER.code());
    }
    try {
      EpochEnd end =
          sim.flaw == Flaw.IGNORES_DIVERGENCE
              ? null
              : Leader.diverging(log, request.lastFetchedEpoch, request.offset);
      if (end != null) {
        return response.setDivergingEpoch(
            new FetchResponseData.EpochEndOffset()
                .setEpoch(end.epoch())
                .setEndOffset(end.endOffset()));
      }
      ByteBuffer records = read(request.offset, sim.fetchBytes, ReadUpTo.LOG_END);
      Errors error =
          leader.onFetch(
              request.replicaId, request.brokerEpoch, request.offset, request.startOffset);
      LogView view = log.view();
      return response
          .setErrorCode(error.code())
          .setRecords(MemoryRecords.readableRecords(records))
          .setHighWatermark(view.highWatermark())
          .setLogStartOffset(view.start());
    } catch (OffsetOutOfRangeException e) {
      return response.setErrorCode(Errors.OFFSET_OUT_OF_RANGE.code());
    } catch (CorruptLogException e) {
      return response.setErrorCode(Errors.CORRUPT_MESSAGE.code());
    }
  }

  ByteBuffer read(long offset, int maxBytes, ReadUpTo upTo) throws IOException {
    LogSlice slice = log.read(offset, maxBytes, upTo);
    try {
      ByteBuffer bytes = ByteBuffer.allocate(slice.sizeBytes());
      slice.read(bytes, 0);
      return bytes.flip();
    } finally {
      slice.release();
    }
  }

  @Override
  public long nowMs() {
    return events.nowMs();
  }

  @Override
  public long maxLagMs() {
    return MAX_LAG_MS;
  }

  @Override
  public long eligibleEpoch(int brokerId) {
    return image.eligibleEpochs().get(brokerId);
  }

  @Override
  public long brokerEpoch() {
    return brokerEpoch;
  }

  @Override
  public CompletableFuture<AlterPartitionResponseData.PartitionData> alterPartition(
      Uuid topicId, AlterPartitionRequestData.PartitionData proposal) {
    CompletableFuture<AlterPartitionResponseData.PartitionData> result = new CompletableFuture<>();
    events.after(sim.proposed(this, proposal), () -> attempt(proposal, result));
    return result;
  }

  /** If the response is lost, the channel sends the request again. */
  private void attempt(
      AlterPartitionRequestData.PartitionData proposal,
      CompletableFuture<AlterPartitionResponseData.PartitionData> result) {
    var response = sim.controller.alterPartition(id, brokerEpoch, proposal);
    sim.count(Errors.forCode(response.errorCode()).name());
    if (events.fault(20)) {
      events.after(events.latencyMs(), () -> attempt(proposal, result));
    } else {
      after(events.latencyMs(), () -> result.complete(response));
    }
  }

  /** Background work, such as a group fsync, can be slower than the followers. */
  private final class Background implements Scheduler {
    @Override
    public void execute(Runnable work) {
      after(0, work);
    }

    @Override
    public void after(long delayMs, Runnable work) {
      SimNode.this.after(delayMs + events.random.nextInt(events.fault(10) ? 400 : 5), work::run);
    }

    @Override
    public void every(long periodMs, Runnable work) {
      SimNode.this.every(periodMs, work::run);
    }

    @Override
    public void close() {}
  }
}
