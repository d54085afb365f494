package io.tidelog.backup.write;

import io.tidelog.backup.format.LogId;
import io.tidelog.backup.format.Point;
import io.tidelog.backup.write.Barrier.Step;
import io.tidelog.config.BackupSettings;
import io.tidelog.feature.RegistrySpec;
import io.tidelog.metadata.NodeIdentity;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.Leaders;
import io.tidelog.replica.Partition;
import io.tidelog.replica.PartitionLeader;
import io.tidelog.replica.Topic;
import io.tidelog.storage.runtime.Platform;
import io.tidelog.storage.view.ReadUpTo;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;

/**
 * A running node or cluster. Partitions that other brokers lead are read as a consumer reads them.
 */
final class NodeSource implements Source {
  private static final long READ_TIMEOUT_MS = 60_000;

  private final CombinedNode node;
  private final Barrier barrier;
  private final Platform platform;
  private final Supplier<String> storeWithPoint;
  private final LocalReader reader = new LocalReader();

  /** Twice as long as the last attempt took, so that a slow machine gets the time it needs. */
  private long holdMs = Barrier.MIN_HOLD_MS;

  private String lastView = "";
  private List<Source.Log> lastLogs = List.of();

  /**
   * @param storeWithPoint the location once it has a point, and empty before; it follows the view
   *     in each step
   */
  NodeSource(
      CombinedNode node, Barrier barrier, Platform platform, Supplier<String> storeWithPoint) {
    this.storeWithPoint = storeWithPoint;
    this.node = node;
    this.barrier = barrier;
    this.platform = platform;
  }

  @Override
  public NodeIdentity node() {
    return node.cache().node();
  }

  @Override
  public MetadataImage image() {
    return node.cache().image();
  }

  @Override
  public Point.Kind kind() {
    return Point.Kind.RUNNING_NODE;
  }

  @Override
  public Cut cut() throws IOException {
    MetadataImage image = image();
    List<Integer> brokers =
        node.cluster().isEmpty()
            ? List.of(node().nodeId())
            : image.cluster().brokers().values().stream()
                .filter(broker -> !broker.fenced())
                .map(BrokerRegistration::id)
                .toList();
    Attempt attempt =
        new Attempt(brokers, node().nodeId() + "-" + platform.nanoTime(), Barrier.viewOf(image));
    long beganNs = platform.nanoTime();
    try {
      if (!isUnchanged(attempt)) {
        lastLogs = readLogs(attempt, image);
        lastView = attempt.view;
      }
      awaitOptional(attempt, Step.FLUSH);
      return new Cut(image, lastLogs);
    } finally {
      long tookMs = TimeUnit.NANOSECONDS.toMillis(platform.nanoTime() - beganNs);
      holdMs = Math.max(Barrier.MIN_HOLD_MS, Math.min(Barrier.MAX_HOLD_MS, 2 * tookMs));
    }
  }

  private boolean isUnchanged(Attempt attempt) throws IOException {
    if (!attempt.view.equals(lastView)) {
      return false;
    }
    List<String> digests = awaitOptional(attempt, Step.DIGEST);
    return digests.size() == attempt.brokers.size()
        && digests.stream().mapToLong(Long::parseLong).sum() == Barrier.digestOf(lastLogs);
  }

  /** Leaves out the brokers that respond with an error, as earlier versions do for these steps. */
  private List<String> awaitOptional(Attempt attempt, Step step) throws IOException {
    List<String> lines = new ArrayList<>();
    for (var response : send(attempt, step).entrySet()) {
      await(response.getValue(), stepTimeoutMs(), response.getKey()).stream()
          .skip(1)
          .forEach(lines::add);
    }
    return lines;
  }

  private long stepTimeoutMs() {
    return holdMs + 1_000;
  }

  private List<Source.Log> readLogs(Attempt attempt, MetadataImage image) throws IOException {
    Map<LogId, Source.Log> starts = parse(await(send(attempt, Step.STARTS)));
    List<String> lines = new ArrayList<>();
    Set<String> stuck = new HashSet<>();
    Map<Integer, CompletableFuture<List<String>>> released;
    try {
      stuck.addAll(await(send(attempt, Step.HOLD)));
      for (Step step : List.of(Step.INTERNAL_ENDS, Step.ENDS)) {
        lines.addAll(await(send(attempt, step)));
      }
      // A schema is registered before its first record, so its topic must end after all others.
      if (image.topics().getTopic(RegistrySpec.TOPIC) != null) {
        await(send(attempt, Step.ENDS)).stream()
            .filter(line -> Barrier.parse(line).id().topic().equals(RegistrySpec.TOPIC))
            .forEach(lines::add);
      }
    } finally {
      released = send(attempt, Step.RELEASE);
    }
    await(released);
    Map<LogId, Source.Log> ends = parse(lines);
    return Source.logsOf(image).stream()
        .map(id ->
            starts.containsKey(id) && ends.containsKey(id) && !stuck.contains(id.toString())
                ? ends.get(id).startingAt(starts.get(id).start())
                : Source.Log.offline(id))
        .toList();
  }

  private record Attempt(List<Integer> brokers, String id, String view) {}

  private static Map<LogId, Source.Log> parse(List<String> lines) {
    Map<LogId, Source.Log> logs = new HashMap<>();
    lines.stream().map(Barrier::parse).forEach(log -> logs.put(log.id(), log));
    return logs;
  }

  private Map<Integer, CompletableFuture<List<String>>> send(Attempt attempt, Step step) {
    List<String> keys =
        List.of(
            step.name(),
            attempt.id,
            attempt.view,
            storeWithPoint.get(),
            Barrier.MAY_LAG,
            Long.toString(holdMs));
    Map<Integer, CompletableFuture<List<String>>> responses = new TreeMap<>();
    for (int broker : attempt.brokers) {
      responses.put(
          broker,
          broker == node().nodeId()
              ? barrier.run(keys)
              : node.leaders()
                  .send(broker, Barrier.CALL.request(broker, keys), Leaders.Lane.NODE)
                  .thenApply(Barrier.CALL::results));
    }
    return responses;
  }

  private List<String> await(Map<Integer, CompletableFuture<List<String>>> responses)
      throws IOException {
    List<String> all = new ArrayList<>();
    for (Map.Entry<Integer, CompletableFuture<List<String>>> response : responses.entrySet()) {
      int broker = response.getKey();
      List<String> lines = await(response.getValue(), stepTimeoutMs(), broker);
      if (lines.isEmpty()) {
        throw new IOException(
            "broker " + broker + " has no " + BackupSettings.LOCATION + ", or does not support it");
      }
      if (!lines.get(0).equals(Barrier.OK)) {
        throw new IOException("broker " + broker + ": " + lines.get(0));
      }
      all.addAll(lines.subList(1, lines.size()));
    }
    return all;
  }

  /** A request to a broker has failed, or has got no response. */
  static final class BrokerFailure extends IOException {
    final int broker;

    BrokerFailure(int broker, IOException cause) {
      super(cause.getMessage(), cause);
      this.broker = broker;
    }
  }

  private <T> T await(CompletableFuture<T> result, long timeoutMs, int broker) throws IOException {
    try {
      return await(result, timeoutMs, "broker " + broker);
    } catch (InterruptedIOException e) {
      throw e;
    } catch (IOException e) {
      throw new BrokerFailure(broker, e);
    }
  }

  private <T> T await(CompletableFuture<T> result, long timeoutMs, String from) throws IOException {
    try {
      return platform.await(result, timeoutMs);
    } catch (ExecutionException e) {
      // A leader also responds with this error while it waits for lost offsets.
      String reason =
          e.getCause() instanceof NotLeaderOrFollowerException
              ? "it has lost offsets of the partition, or is no longer its leader"
              : e.getCause().getMessage();
      throw new IOException(from + ": " + reason, e);
    } catch (TimeoutException e) {
      result.cancel(false);
      throw new IOException(from + " did not respond in " + timeoutMs + " ms", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException();
    }
  }

  @Override
  public ByteBuffer read(Source.Log log, long offset, int maxBytes) throws IOException {
    try {
      return log.leader() == node().nodeId()
          ? readHere(log, offset, maxBytes)
          : fetch(log, offset, maxBytes);
    } catch (KafkaException | io.tidelog.storage.view.OffsetOutOfRangeException e) {
      throw new IOException(
          "cannot read %s at offset %d: %s".formatted(log.id(), offset, e.getMessage()), e);
    }
  }

  private ByteBuffer readHere(Source.Log log, long offset, int maxBytes) throws IOException {
    Partition partition = topicOf(log).partitions().get(log.id().index());
    ByteBuffer bytes =
        partition.isRemote(offset)
            ? reader.take(
                await(
                    partition.readRemote(offset, maxBytes, ReadUpTo.HIGH_WATERMARK),
                    READ_TIMEOUT_MS,
                    "the remote store"))
            : reader.read(partition, offset, maxBytes);
    if (partition.leaderEpoch() != log.leaderEpoch() || !partition.isStillLeader()) {
      throw Errors.NOT_LEADER_OR_FOLLOWER.exception();
    }
    return bytes;
  }

  private ByteBuffer fetch(Source.Log log, long offset, int maxBytes) throws IOException {
    Topic topic = topicOf(log);
    if (topic.partitions().get(log.id().index()).leaderEpoch() != log.leaderEpoch()) {
      throw Errors.FENCED_LEADER_EPOCH.exception();
    }
    PartitionLeader leader = node.leaders().of(topic, log.id().index(), Leaders.Lane.USER);
    PartitionLeader.Read read = await(leader.read(offset, maxBytes), READ_TIMEOUT_MS, log.leader());
    if (read.from() != offset) {
      throw Errors.OFFSET_OUT_OF_RANGE.exception();
    }
    return read.records().buffer();
  }

  private Topic topicOf(Source.Log log) {
    return node.cache()
        .find(log.id().topicId())
        .orElseThrow(Errors.UNKNOWN_TOPIC_OR_PARTITION::exception);
  }

  @Override
  public long elapsedMs(InstantSource wallClock) {
    return TimeUnit.NANOSECONDS.toMillis(platform.nanoTime());
  }
}
