package io.tidelog.replication;

import io.tidelog.disk.DiskFile;
import io.tidelog.log.AppendSource;
import io.tidelog.log.Appended;
import io.tidelog.log.CommitStatus;
import io.tidelog.log.LogSettings;
import io.tidelog.log.LogView;
import io.tidelog.log.ReadUpTo;
import io.tidelog.record.RecordBatch;
import io.tidelog.replication.SimNode.Fetch;
import io.tidelog.segment.CorruptLogException;
import io.tidelog.segment.LostOffsetsException;
import io.tidelog.testkit.SimDisk;
import io.tidelog.verify.Finding;
import io.tidelog.verify.Severity;
import io.tidelog.verify.Verifier;
import io.tidelog.verify.VerifyOptions;
import io.tidelog.verify.VerifyReport;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;

/**
 * One partition on three brokers, under seeded faults. After every event it checks that:
 *
 * <ul>
 *   <li>all replicas have the same bytes below their high watermarks, at all times, so no consumer
 *       sees a record that is later truncated;
 *   <li>every acknowledged batch is among those;
 *   <li>every replica that the controller may elect has all of them.
 * </ul>
 *
 * <p>Messages are lost, late and duplicated, and brokers are fenced and restarted, without limit.
 * So are power cuts in fsync mode. What loses data is limited to one broker at a time, until it is
 * back in the ISR: a power cut with page-cache durability, a full disk, corruption, deleted files.
 */
final class Simulation {
  private static final long FAULTS_MS = 12_000;
  private static final long SETTLE_MS = 20_000;
  private static final long NEVER = Long.MAX_VALUE / 2;

  final SimEvents events;
  final SimController controller;
  final Flaw flaw;
  final boolean isFsync;
  final int minIsr = 2;
  final int fetchBytes;
  final LogSettings logSettings;

  private final long seed;
  private final boolean hasElr;
  private final Map<String, Integer> counts;
  private final SimNode[] nodes = new SimNode[SimController.NODES];

  /** By broker, the last fetch of its previous incarnation, which is still in the network. */
  private final Fetch[] ghosts = new Fetch[SimController.NODES];

  private final long[] cutOffUntilMs = new long[SimController.NODES];

  /** Every batch that has been below a high watermark, by base offset. */
  private final TreeMap<Long, RecordBatch> committed = new TreeMap<>();

  private final List<Write> waiting = new ArrayList<>();
  private long committedEnd;
  private long deletedBelow;
  private long written;

  /** The broker that may have lost data, or -1. */
  private int victim = -1;

  /** The incarnation of the victim that the fault is aimed at; null once it is down. */
  private SimNode doomed;

  /** Whether the victim has corruption that it may not have found yet. */
  private boolean isHidden;

  private SimNode full;

  /** An append with acks=all. */
  private record Write(SimNode node, int leaderEpoch, RecordBatch batch) {}

  /** A broken invariant, as opposed to an exception of the code. */
  static final class Violation extends AssertionError {
    private static final long serialVersionUID = 1L;

    Violation(String message) {
      super(message);
    }
  }

  /**
   * @param counts receives how often each kind of thing happened
   */
  Simulation(long seed, Flaw flaw, Map<String, Integer> counts) {
    this.seed = seed;
    this.flaw = flaw;
    this.counts = counts;
    this.events = new SimEvents(seed);
    this.isFsync = seed % 2 == 1;
    this.fetchBytes = events.percent(50) ? 150 : 2_000;
    this.logSettings =
        LogSettings.of(
            Map.of(
                "segment.bytes", "2000",
                "index.interval.bytes", "300",
                "file.delete.delay.ms", "300"));
    this.hasElr = events.percent(75) || !isFsync;
    this.controller = new SimController(minIsr, hasElr, this::publish);
  }

  SimNode node(int id) {
    return nodes[id];
  }

  void count(String what) {
    counts.merge(what, 1, Integer::sum);
  }

  void happened(SimNode node, String sentence) {
    events.note("node " + node.id + ": " + sentence);
    if (sentence.contains("restored offset")) {
      count("restored range");
    }
  }

  void check(boolean holds, String claim) {
    if (!holds) {
      throw new Violation(claim + describe());
    }
  }

  private String describe() {
    StringBuilder text = new StringBuilder(" (-Dsim.seed=" + seed + ")\n");
    for (SimNode node : nodes) {
      if (node != null && node.log != null) {
        text.append("node %d, up %b: %s%n".formatted(node.id, node.isUp, node.log.view()));
      }
    }
    return text + "committed to " + committedEnd + "\n" + events.trace();
  }

  /** Runs the faults, lets the cluster recover, and checks what it ends with. */
  void run() {
    try {
      runFaults();
      settle();
      checkEnd();
    } catch (IOException | RuntimeException e) {
      throw new AssertionError("the simulation threw" + describe(), e);
    }
  }

  void runFaults() {
    for (int id = 0; id < nodes.length; id++) {
      start(id, new SimDisk(seed + id, events.clock));
    }
    produce();
    disturb();
    while (events.nowMs() < FAULTS_MS) {
      step();
    }
  }

  private void settle() {
    events.hasFaults = false;
    for (SimNode node : nodes) {
      node.disk.cutPowerAtChange(NEVER);
    }
    while (!isSettled()) {
      if (events.nowMs() > FAULTS_MS + SETTLE_MS) {
        throw new AssertionError("the cluster did not recover" + describe());
      }
      step();
    }
  }

  private boolean isSettled() {
    return events.nowMs() > FAULTS_MS + 2_500
        && !isHidden
        && full == null
        && waiting.isEmpty()
        && controller.partition().isr.length == nodes.length
        && Arrays.stream(nodes)
            .allMatch(
                node ->
                    node.isUp
                        && node.isRegistered()
                        && node.log.firstLostOffset() < 0
                        && node.log.view().end() == committedEnd
                        && node.log.view().highWatermark() == committedEnd);
  }

  private void step() {
    events.runNext();
    for (SimNode node : nodes) {
      if (node.isUp && node.isRegistered() && node.checkedTo < node.log.view().highWatermark()) {
        node.run(() -> consume(node));
      }
    }
    for (SimNode node : nodes) {
      if (node.isUp && node.isRegistered() && controller.isElectable(node.id)) {
        checkComplete(node);
      }
    }
  }

  // ---- Checks

  /** Reads what has come below a high watermark, as a consumer would. */
  private void consume(SimNode node) throws IOException {
    LogView view = node.log.view();
    node.checkedTo = Math.max(node.checkedTo, view.start());
    while (node.checkedTo < view.highWatermark()) {
      ByteBuffer bytes;
      try {
        bytes = node.read(node.checkedTo, 1 << 20, ReadUpTo.HIGH_WATERMARK);
      } catch (LostOffsetsException lost) {
        check(node.id == victim, "only the damaged replica has lost ranges");
        node.checkedTo = Math.min(view.highWatermark(), lost.stretch().part().endOffset());
        continue;
      }
      check(bytes.hasRemaining(), "a read below the high watermark returns records");
      for (int at = 0; at < bytes.limit(); ) {
        RecordBatch batch = RecordBatch.at(bytes, at);
        check(batch.baseOffset() <= node.checkedTo, "a consumer skips no offset");
        Map.Entry<Long, RecordBatch> known = committed.floorEntry(batch.lastOffset());
        check(
            known == null
                || known.getValue().nextOffset() <= batch.baseOffset()
                || isSame(known.getValue(), batch),
            "replicas are equal below the high watermark");
        committed.put(batch.baseOffset(), batch);
        committedEnd = Math.max(committedEnd, batch.nextOffset());
        node.checkedTo = batch.nextOffset();
        at += batch.sizeBytes();
      }
    }
  }

  private static boolean isSame(RecordBatch one, RecordBatch other) {
    return one.buffer()
        .slice(one.position(), one.sizeBytes())
        .equals(other.buffer().slice(other.position(), other.sizeBytes()));
  }

  private void checkComplete(SimNode node) {
    LogView view = node.log.view();
    check(
        view.end() >= committedEnd
            && (committedEnd <= view.start()
                || node.log.epochAt(committedEnd - 1)
                    == committed.lastEntry().getValue().leaderEpoch()),
        "every electable replica has all committed records");
  }

  private void checkEnd() throws IOException {
    for (SimNode node : nodes) {
      check(node.log.view().start() <= deletedBelow, "only DeleteRecords moves the start offset");
      victim = -1;
      node.checkedTo = 0;
      consume(node);
      node.shutDown();
      VerifyReport report =
          Verifier.verify(node.disk, SimNode.DATA, VerifyOptions.batches().withThreads(1));
      long start = node.log.view().start();
      List<Finding> findings =
          report.atLeast(Severity.WARNING).stream()
              .filter(found -> found.offsets().filter(range -> range.end() <= start).isEmpty())
              .toList(); // Nobody restores corrupt records that are deleted.
      check(findings.isEmpty(), "verify finds nothing on node " + node.id + ": " + findings);
      node.disk.close();
    }
  }

  // ---- Clients

  private void produce() {
    if (events.hasFaults) {
      for (SimNode node : nodes) {
        if (node.isUp && node.leader != null) {
          node.run(() -> append(node));
        }
      }
    }
    if (events.percent(60)) { // Responses are sent late, so much can happen first.
      waiting.removeIf(this::isAnswered);
    }
    events.after(events.random.nextInt(5, 60), this::produce);
  }

  private void append(SimNode node) throws IOException {
    boolean isAcksAll = events.percent(70);
    if (isAcksAll && node.leader.isUnderMinIsr()) {
      return;
    }
    SimpleRecord[] records = new SimpleRecord[events.random.nextInt(1, 4)];
    Arrays.setAll(
        records, i -> new SimpleRecord(events.clock.millis(), null, longBytes(written++).array()));
    ByteBuffer bytes =
        events.percent(30)
            ? MemoryRecords.withIdempotentRecords(Compression.NONE, written, (short) 0, 0, records)
                .buffer()
            : MemoryRecords.withRecords(Compression.NONE, records).buffer();
    int epoch = node.leader.leaderEpoch();
    Appended appended = node.log.append(bytes, epoch, AppendSource.CLIENT);
    RecordBatch batch = RecordBatch.at(bytes, 0);
    check(batch.baseOffset() == appended.baseOffset(), "the append has stamped the buffer");
    if (isAcksAll) {
      waiting.add(new Write(node, epoch, batch));
    }
  }

  private static ByteBuffer longBytes(long value) {
    return ByteBuffer.allocate(Long.BYTES).putLong(value);
  }

  private boolean isAnswered(Write write) {
    if (!write.node.isUp) {
      return true;
    }
    long end = write.batch.nextOffset();
    CommitStatus status = write.node.log.commitStatus(write.leaderEpoch, end);
    if (flaw == Flaw.ACKNOWLEDGES_BY_OFFSET_ALONE) {
      status =
          write.node.log.view().highWatermark() >= end
              ? CommitStatus.COMMITTED
              : CommitStatus.PENDING;
    }
    if (status == CommitStatus.COMMITTED) {
      write.node.run(() -> consume(write.node));
      RecordBatch there = committed.get(write.batch.baseOffset());
      check(there != null && isSame(there, write.batch), "no acknowledged batch is lost");
    }
    count(status.name());
    return status != CommitStatus.PENDING;
  }

  private void deleteRecords(SimNode node) throws IOException {
    LogView view = node.log.view();
    if (node.leader != null && view.start() < view.highWatermark()) {
      long offset = events.random.nextLong(view.start(), view.highWatermark() + 1);
      deletedBelow = Math.max(deletedBelow, offset);
      events.note("delete records below " + offset);
      node.log.advanceStart(offset);
    }
  }

  // ---- Network

  void send(Fetch request, Consumer<FetchResponseData.PartitionData> reply) {
    if (isLost(request)) {
      return;
    }
    events.after(
        events.latencyMs(),
        () -> {
          SimNode leader = nodes[request.leaderId()];
          leader.run(
              () -> {
                FetchResponseData.PartitionData response = leader.serve(request);
                if (!isLost(request)) {
                  events.after(events.latencyMs(), () -> reply.accept(response));
                }
              });
        });
  }

  private boolean isLost(Fetch request) {
    return events.fault(1) || isCutOff(request.leaderId()) || isCutOff(request.replicaId());
  }

  private boolean isCutOff(int id) {
    return events.nowMs() < cutOffUntilMs[id];
  }

  void replayGhost(int id) {
    if (ghosts[id] != null && events.fault(30)) {
      send(ghosts[id], response -> {});
    }
  }

  private void publish(SimController.Image image) {
    PartitionRegistration state = image.partition();
    events.note(
        "leader %d in epoch %d, ISR %s, ELR %s, brokers %s"
            .formatted(
                state.leader,
                state.leaderEpoch,
                Arrays.toString(state.isr),
                Arrays.toString(state.elr),
                image.eligibleEpochs()));
    for (SimNode node : nodes) {
      if (node != null) {
        node.deliver(image);
      }
    }
  }

  /**
   * Aims faults at the moment at which they matter most: while a proposal is under way.
   *
   * @return how long the proposal takes to reach the controller
   */
  long proposed(SimNode leader, AlterPartitionRequestData.PartitionData proposal) {
    int[] isr = controller.partition().isr;
    for (AlterPartitionRequestData.BrokerState member : proposal.newIsrWithEpochs()) {
      SimNode joining = nodes[member.brokerId()];
      if (!Replicas.contains(isr, joining.id) && events.fault(35)) {
        if (events.percent(30)) {
          events.after(0, () -> damage(joining));
          return events.random.nextLong(200, 900);
        }
        joining.pausedUntilMs = events.nowMs() + 1_200;
        leader.deafUntilMs = events.nowMs() + 1_200;
      }
    }
    return events.fault(20) ? events.random.nextLong(100, 900) : events.latencyMs();
  }

  // ---- Faults

  private void disturb() {
    releaseVictim();
    SimNode node = nodes[events.random.nextInt(nodes.length)];
    long forMs = events.random.nextLong(100, 1_500);
    switch (events.hasFaults ? events.random.nextInt(12) : -1) {
      case 0, 1 -> node.pausedUntilMs = events.nowMs() + forMs;
      case 2 -> node.deafUntilMs = events.nowMs() + forMs;
      case 3 -> {
        cutOffUntilMs[node.id] = events.nowMs() + forMs;
        node.deafUntilMs = cutOffUntilMs[node.id];
        events.after(forMs / 2, () -> fenceFor(node, forMs / 2));
      }
      case 4 -> fenceFor(node, forMs / 3);
      case 5 -> controller.electPreferred();
      case 6 -> node.run(() -> restartCleanly(node, disk -> disk));
      case 7, 8 -> cutPower(node);
      case 9 -> damage(node);
      case 10 -> node.run(() -> deleteRecords(node));
      case 11 -> {
        if (isFsync && events.percent(70)) {
          Arrays.stream(nodes).forEach(this::cutPower);
        } else {
          fillDisk(node, forMs);
        }
      }
      default -> {}
    }
    events.after(events.random.nextInt(50, 700), this::disturb);
  }

  private void fenceFor(SimNode node, long forMs) {
    if (node.isUp && node.isRegistered()) {
      controller.fence(node.id);
      events.after(forMs, () -> node.run(() -> controller.unfence(node.id)));
    }
  }

  /** Without eligible leader replicas, Kafka elects the last ISR member even if it lost data. */
  private boolean claimVictim(SimNode node) {
    if (victim >= 0 || !node.isUp || !node.isRegistered() || !hasElr || !events.hasFaults) {
      return false;
    }
    victim = node.id;
    doomed = node;
    return true;
  }

  private void releaseVictim() {
    if (victim >= 0 && doomed == null && !isHidden && full == null) {
      SimNode node = nodes[victim];
      if (node.isUp
          && node.isRegistered()
          && node.log.firstLostOffset() < 0
          && Replicas.contains(controller.partition().isr, victim)) {
        victim = -1;
      }
    }
  }

  private void cutPower(SimNode node) {
    if (node.isUp && (isFsync || claimVictim(node))) {
      node.disk.cutPowerAtChange(events.random.nextInt(1, 12));
      events.after(100, () -> node.run(() -> down(node, "power cut")));
    }
  }

  private void fillDisk(SimNode node, long forMs) {
    if (claimVictim(node)) {
      events.note("node " + node.id + " has a full disk");
      count("full disk");
      full = node;
      node.disk.limitSpace(events.random.nextInt(300));
      events.after(
          forMs,
          () -> {
            node.disk.limitSpace(1L << 40);
            full = null;
            doomed = null;
          });
    }
  }

  boolean hasFullDisk(SimNode node) {
    return full == node;
  }

  private void damage(SimNode node) {
    if (claimVictim(node)) {
      node.run(() -> restartCleanly(node, this::damaged));
    }
  }

  /** Changes the files of a broker that is down. */
  @FunctionalInterface
  private interface Tampering {
    SimDisk of(SimDisk disk) throws IOException;
  }

  private SimDisk damaged(SimDisk disk) throws IOException {
    Path folder = SimNode.DATA.resolve(SimNode.PARTITION.folderName());
    List<String> names = disk.list(folder).stream().sorted().toList();
    List<String> logs = names.stream().filter(name -> name.endsWith(".log")).toList();
    String log = logs.get(events.random.nextInt(logs.size()));
    int kind = events.random.nextInt(6);
    events.note("damage of kind " + kind + " at " + log);
    count("damage");
    switch (kind) {
      case 0 -> {
        return new SimDisk(events.random.nextLong(), events.clock);
      }
      case 1 -> disk.delete(folder.resolve(log));
      case 2 -> {
        String prefix = events.percent(70) ? log.substring(0, 20) : "";
        for (String name : names.stream().filter(each -> each.startsWith(prefix)).toList()) {
          disk.delete(folder.resolve(name));
        }
      }
      case 3 -> {
        try (DiskFile file = disk.open(folder.resolve(log))) {
          file.truncate(events.random.nextLong(file.sizeBytes() + 1));
        }
        isHidden = true;
      }
      default -> {
        flipByte(disk, folder.resolve(log));
        isHidden = true;
      }
    }
    return disk.restart(events.random.nextLong());
  }

  /** Spares offsets and leader epochs: they are outside the CRC, and storage tests cover them. */
  private void flipByte(SimDisk disk, Path path) throws IOException {
    try (DiskFile file = disk.open(path)) {
      ByteBuffer bytes = ByteBuffer.allocate((int) file.sizeBytes());
      file.read(bytes, 0);
      List<Integer> positions = new ArrayList<>();
      for (int at = 0; at < bytes.limit(); at += RecordBatch.at(bytes, at).sizeBytes()) {
        positions.add(at + RecordBatch.BATCH_LENGTH_AT + 3);
        positions.add(
            at + events.random.nextInt(RecordBatch.CRC_AT, RecordBatch.at(bytes, at).sizeBytes()));
      }
      if (!positions.isEmpty()) {
        int at = positions.get(events.random.nextInt(positions.size()));
        file.write(ByteBuffer.wrap(new byte[] {(byte) (bytes.get(at) ^ 0x10)}), at);
      }
    }
  }

  /** Reads the whole log, as the scrubber or a consumer would sooner or later. */
  private void scrub(SimNode node) throws IOException {
    node.checkedTo = 0;
    consume(node);
    LogView view = node.log.view();
    for (long offset = view.highWatermark(); offset < view.end(); offset++) {
      try {
        node.read(offset, 1, ReadUpTo.LOG_END);
      } catch (CorruptLogException nowKnownToTheLog) {
        count("corrupt read");
      }
    }
    isHidden = node.log.firstLostOffset() >= 0;
    if (isHidden) {
      events.after(300, () -> node.run(() -> scrub(node)));
    }
  }

  // ---- Brokers

  private void restartCleanly(SimNode node, Tampering tampering) throws IOException {
    if (!node.isRegistered() || full == node) {
      return;
    }
    controller.fence(node.id);
    node.shutDown();
    node.disk.cutPowerAtChange(NEVER);
    stopped(node, "clean shutdown");
    SimDisk disk = tampering.of(node.disk.restart(events.random.nextLong()));
    events.after(events.random.nextInt(10, 500), () -> start(node.id, disk));
  }

  void down(SimNode node, String why) {
    stopped(node, why);
    SimDisk disk = node.disk.crash(events.random.nextLong());
    disk.limitSpace(1L << 40);
    long downMs = events.random.nextInt(10, 900);
    if (downMs > 300) {
      events.after(300, () -> controller.fence(node.id));
    }
    events.after(downMs, () -> start(node.id, disk));
  }

  private void stopped(SimNode node, String why) {
    events.note("node " + node.id + " is down: " + why);
    count(why);
    node.isUp = false;
    ghosts[node.id] = node.lastFetch != null ? node.lastFetch : ghosts[node.id];
    if (doomed == node) {
      doomed = null;
    }
  }

  private void start(int id, SimDisk disk) {
    boolean isFirst = nodes[id] == null;
    SimNode node = new SimNode(this, id, disk);
    nodes[id] = node;
    if (!isFirst && (isFsync || victim == id) && events.fault(15)) {
      disk.cutPowerAtChange(events.random.nextInt(1, 20)); // During recovery.
    }
    node.run(
        () -> {
          long previousEpoch = node.open();
          disk.cutPowerAtChange(NEVER);
          events.note("node %d is up, after epoch %d: %s".formatted(id, previousEpoch, node.log));
          check(
              isFirst || victim == id || previousEpoch >= 0,
              "a broker that has lost nothing registers with its previous epoch");
          node.registered(controller.register(id, previousEpoch), controller.image());
          events.after(events.latencyMs(), () -> node.run(() -> controller.unfence(id)));
          if (victim == id && isHidden) {
            events.after(events.random.nextInt(1_500), () -> node.run(() -> scrub(node)));
          }
        });
  }
}
