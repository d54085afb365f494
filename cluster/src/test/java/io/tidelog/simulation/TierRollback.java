package io.tidelog.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.cluster.net.RaiseEpochsTag;
import io.tidelog.config.TierSettings;
import io.tidelog.metadata.MetadataRecords;
import io.tidelog.metrics.RemoteProbe;
import io.tidelog.objectstore.DirectoryStore;
import io.tidelog.objectstore.ObjectStore;
import io.tidelog.objectstore.owner.Claim;
import io.tidelog.objectstore.owner.NodeClaims;
import io.tidelog.objectstore.owner.Ownership;
import io.tidelog.replica.Partition;
import io.tidelog.storage.producer.TransactionGuard;
import io.tidelog.storage.view.LogSlice;
import io.tidelog.storage.view.ReadUpTo;
import io.tidelog.testkit.PowerCut;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.metadata.RemoveTopicRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/**
 * A cluster with the built-in store is rolled back to a snapshot, once or twice, and takes the
 * store over while power cuts strike. A broker then loses a tiered partition and the list of its
 * segments. It checks that:
 *
 * <ol>
 *   <li>every uploaded record of the last history is served, and no abandoned one;
 *   <li>a finished take-over has a leader epoch above the original's.
 * </ol>
 */
final class TierRollback implements Workload {
  private static final Scenario.TopicPlan LIST =
      new Scenario.TopicPlan(
          TierSettings.METADATA_TOPIC,
          new Uuid(7, 21),
          1,
          Map.of("retention.ms", "-1", "flush.messages", "1"));
  private static final Scenario.TopicPlan TIERED =
      new Scenario.TopicPlan(
          "tiered",
          new Uuid(7, 20),
          1,
          Map.of(
              "remote.storage.enable",
              "true",
              "retention.ms",
              "-1",
              "local.retention.ms",
              "1500",
              "flush.messages",
              "1",
              "segment.bytes",
              "500"));

  private final Simulation sim;
  private final Events events;
  private final ObjectStore store;

  /** It has the only replica of both topics. */
  private final Machine holder;

  /** The acknowledged values of the current history, by offset. */
  private final NavigableMap<Long, String> written = new TreeMap<>();

  private TierRollback(Simulation sim) {
    this.sim = sim;
    this.events = sim.events;
    this.holder = sim.machine(1);
    SimDisk shared = new SimDisk(sim.scenario.seed(), events.clock);
    this.store = new DirectoryStore(shared, NodeDisks.SHARED);
    sim.machines.forEach(machine -> machine.disks.mount(shared));
    shared.failWhen(call ->
        events.current != null
            && (!events.current.isAlive() || events.current.machine.disks.isPowerCut()));
  }

  static Simulation simulation(long seed, Flaw flaw) {
    Simulation sim =
        new Simulation(new Scenario(seed, 3, false, 4000, false, false, -1, 900, Set.of()), flaw);
    sim.workload = new TierRollback(sim);
    return sim;
  }

  /** The controller's side of a take-over. */
  static void raiseEpochs(Simulation sim, RaiseEpochsTag tag, ApiMessage response) {
    if (sim.flaw != TierFlaw.TAKES_OVER_IN_THE_OLD_EPOCH) {
      sim.controller.write(partitionsOf(sim.controller.image(), tag.by()));
      tag.addTo(response);
    }
  }

  private static List<ApiMessage> partitionsOf(MetadataImage image, int moreEpochs) {
    return image.topics().topicsById().keySet().stream()
        .flatMap(id ->
            MetadataRecords.raisedEpochs(image, id, image.topics()::getPartition, moreEpochs)
                .stream())
        .map(ApiMessageAndVersion::message)
        .toList();
  }

  @Override
  public Map<String, String> settings() {
    return Map.of(
        "tidelog.remote.location", "file://" + NodeDisks.SHARED,
        "rlmm.config.remote.log.metadata.topic.num.partitions", "1",
        "remote.log.manager.task.interval.ms", "500",
        "tidelog.remote.cache.bytes", "0");
  }

  @Override
  public void finish() {
    sim.partitions.clear(); // A History cannot be rolled back.
    sim.scenario
        .topics()
        .forEach(
            topic -> sim.controller.write(List.of(new RemoveTopicRecord().setTopicId(topic.id()))));
    List.of(LIST, TIERED)
        .forEach(topic -> sim.controller.create(topic, List.of(List.of(holder.id))));
    write("common");
    awaitUploads();
    if (events.percent(50)) {
      write("common and local");
    }
    stopAll();
    List<NodeDisks> disks =
        sim.machines.stream().map(machine -> machine.disks.next(SimDisk::snapshot)).toList();
    MetadataImage image = sim.controller.image();
    Map<Long, String> common = Map.copyOf(written);
    int abandonedEpoch = 0;
    for (int rollbacks = events.random.nextInt(1, 3); rollbacks > 0; rollbacks--) {
      for (int restarts = events.random.nextInt(3); restarts > 0; restarts--) {
        write("abandoned");
        stopAll();
      }
      write("abandoned");
      awaitUploads();
      abandonedEpoch = partition().log().epochAt(written.lastKey());
      stopAll();
      events.note("---- The cluster is rolled back");
      sim.machines.forEach(
          machine -> machine.disks = disks.get(machine.id - 1).next(SimDisk::snapshot));
      sim.controller.write(partitionsOf(image, 0));
      written.keySet().retainAll(common.keySet());
      takeOverAll();
    }
    write("new");
    int newEpoch = sim.controller.image().topics().getPartition(TIERED.id(), 0).leaderEpoch;
    if (events.percent(60)) {
      awaitUploads();
    } else {
      events.count("loss before an upload");
    }
    loseLogAndList();
    events.check(
        newEpoch > abandonedEpoch,
        "The take-over has leader epoch %d, and the store %d",
        newEpoch,
        abandonedEpoch);
  }

  private void takeOverAll() {
    if (events.percent(40)) {
      write("before the take-over");
      events.count("take-over while running");
    } else if (events.percent(50)) {
      SimDisk disk = holder.disks.of(NodeDisks.DATA.get(events.random.nextInt(2)));
      disk.cutPowerAtChange(disk.changes() + events.random.nextInt(1, 20));
      if (!takeOver(holder)) {
        events.count("cut in the command");
      }
      holder.disks = holder.disks.next(cut -> cut.crash(events.random.nextLong()));
      write("after a cut");
      pause(3000);
      if (!isTakingOver() && probe().storeError() == null) {
        return; // The operator sees no reason to repeat the command.
      }
    }
    sim.machines.forEach(machine ->
        events.check(takeOver(machine), "The take-over of broker %d failed", machine.id));
    if (events.percent(50)) {
      sim.await(() -> "startup", () -> holder.process != null);
      pause(events.random.nextInt(1, 600));
      holder.end(Machine.Ending.POWER_CUT);
      events.count("cut after the command");
    }
    write("during the take-over");
    sim.await(() -> "the end of the take-over", () -> !isTakingOver());
  }

  private boolean isTakingOver() {
    return NodeDisks.DATA.stream()
        .anyMatch(directory -> holder.disks.exists(directory.resolve("remote-take-over")));
  }

  /** Returns false if the disk has failed. */
  private boolean takeOver(Machine machine) {
    Ownership ownership =
        new Ownership(Ownership.Use.TIER, store.location(), machine.disks, NodeDisks.DATA);
    try {
      Claim last = NodeClaims.lastFor(store, machine.id).orElseThrow();
      if (sim.flaw == TierFlaw.TAKES_OVER_IN_THE_OLD_EPOCH) {
        ownership.continueAfter(last);
      } else {
        ownership.takeOver(last);
      }
      return true;
    } catch (IOException | PowerCut cut) {
      return false;
    }
  }

  private void loseLogAndList() {
    long uploadedTo = partition().offsets().localStart();
    List<Path> lost = holder.replicas().stream().map(Partition::directory).toList();
    stopAll();
    lost.forEach(directory -> TierWorkload.deleteDirectory(holder, directory));
    awaitLeader();
    NavigableMap<Long, String> served = new TreeMap<>();
    for (RemoteProbe.Segment segment : probe().segments(TIERED.name(), 0)) {
      for (long offset = segment.startOffset(); offset <= segment.endOffset(); offset++) {
        String value = read(offset);
        events.check(
            value.equals(written.get(offset)),
            "Offset %d has the abandoned record '%s' instead of '%s'",
            offset,
            value,
            written.get(offset));
        served.put(offset, value);
      }
    }
    events.check(
        served.headMap(uploadedTo).equals(written.headMap(uploadedTo)),
        "Of the offsets below %d, only %s are served",
        uploadedTo,
        served.keySet());
  }

  private String read(long offset) {
    LogSlice slice =
        onHolder(() -> partition().readRemote(offset, 1, ReadUpTo.HIGH_WATERMARK)).join();
    ByteBuffer bytes = ByteBuffer.allocate(slice.sizeBytes());
    try {
      slice.read(bytes, 0);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      slice.release();
    }
    return UTF_8
        .decode(MemoryRecords.readableRecords(bytes.flip()).records().iterator().next().value())
        .toString();
  }

  private void write(String kind) {
    for (int left = events.random.nextInt(1, 12); left > 0; left--) {
      awaitLeader();
      String value = kind + " " + sim.nextValue();
      ByteBuffer batch =
          MemoryRecords.withRecords(
                  Compression.NONE, new SimpleRecord(events.clock.millis(), value.getBytes(UTF_8)))
              .buffer();
      written.put(
          onHolder(() ->
                  CompletableFuture.completedFuture(
                      partition().appendState(batch, TransactionGuard.NONE)))
              .join()
              .lastOffset(),
          value);
    }
  }

  /** Runs a call as an event of the broker, and waits for its result. */
  private <T> CompletableFuture<T> onHolder(Callable<CompletableFuture<T>> call) {
    CompletableFuture<CompletableFuture<T>> begun = new CompletableFuture<>();
    events.after(
        holder.process,
        0,
        () -> {
          try {
            begun.complete(call.call());
          } catch (Exception e) {
            begun.completeExceptionally(e);
          }
        });
    CompletableFuture<T> result = begun.thenCompose(pending -> pending);
    sim.await(() -> "a call of broker " + holder.id, result::isDone);
    return result;
  }

  private Partition partition() {
    return holder.components.node().cache().find(TIERED.name()).orElseThrow().partitions().get(0);
  }

  private RemoteProbe probe() {
    return holder.components.node().features().find(RemoteProbe.class).orElseThrow();
  }

  private void awaitLeader() {
    sim.await(
        () -> "a leader",
        () ->
            sim.machines.stream().allMatch(Machine::isServing)
                && holder.components.node().cache().find(TIERED.name()).isPresent()
                && partition().isStillLeader()
                && !partition().log().isHeld());
  }

  private void awaitUploads() {
    sim.await(
        () -> "the uploads", () -> partition().offsets().localStart() == written.lastKey() + 1);
  }

  private void pause(long ms) {
    long untilMs = events.nowMs() + ms;
    sim.await(() -> "a pause", () -> events.nowMs() >= untilMs);
  }

  /**
   * The brokers start again by themselves. The holder stops last, because a broker that waits for
   * its list would block the only thread.
   */
  private void stopAll() {
    for (int id = sim.machines.size(); id >= holder.id; id--) {
      Machine machine = sim.machine(id);
      machine.downUntilMs = events.nowMs() + 5000;
      machine.shutDown();
      sim.await(() -> "broker " + machine.id + " to stop", () -> machine.process == null);
    }
  }
}
