package io.tidelog.backup.format;

import io.tidelog.objectstore.owner.Claim;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/**
 * A restore point. It depends on packs, and on no other point.
 *
 * @param timeMs when the cluster had this state
 * @param firstOwn the first number that this owner wrote; it deletes nothing below
 * @param lastPurge the point that ended the last purge of deleted records, or from which the first
 *     is timed
 * @param earlier the older points that are kept, by ascending number
 * @param secrets null if there are none, or if they were left out
 * @param secretCount the number of metadata records with secrets, also if they were left out
 * @param losses the partitions that had lost offsets which nobody had accepted
 * @param lags the partitions that could not be copied up to the cut
 * @param client present if the origin is a client
 */
public record Point(
    long number,
    long timeMs,
    long firstOwn,
    Entry lastPurge,
    Origin origin,
    List<Entry> earlier,
    Run metadata,
    Run secrets,
    int secretCount,
    List<LogCopy> logs,
    Set<LogId> losses,
    Map<LogId, Lag> lags,
    Optional<ClientView> client) {

  /** How the writer read its source. */
  public enum Kind {
    /** As a broker, which holds markers back during the cut. */
    RUNNING_NODE,
    /** From the files of a node, in which a commit may lack markers. */
    STOPPED_NODE,
    CLIENT
  }

  /**
   * Why a partition has an earlier state than the others.
   *
   * @param sinceMs its copy has all that was committed by then; 0 if it was never copied
   */
  public record Lag(long sinceMs, String reason) {
    public String describe(LogId id) {
      return sinceMs == 0
          ? "no complete copy of " + id
          : id + " as of " + Instant.ofEpochMilli(sinceMs);
    }
  }

  /**
   * Who wrote a point.
   *
   * @param process random, and new at each startup
   * @param directories the ids of the cluster's data directories. They identify the owner, because
   *     a restored or an emptied node can have the same cluster id.
   * @param settings the startup settings without which a broker may delete records
   */
  public record Origin(
      String clusterId,
      int nodeId,
      String process,
      Kind kind,
      Set<String> directories,
      Map<String, String> settings) {
    public Claim claim(long number, long timeMs) {
      return new Claim(
          number, timeMs, clusterId, nodeId, process, kind != Kind.RUNNING_NODE, directories);
    }
  }

  public Claim claim() {
    return origin.claim(number, timeMs);
  }

  /**
   * A listed point.
   *
   * @param precedesDeletion whether it is the last one that has some topic
   * @param precedesLoss whether it is the last one before a partition lost records or began to lag
   */
  public record Entry(long number, long timeMs, boolean precedesDeletion, boolean precedesLoss) {
    public Entry(long number, long timeMs, boolean precedesDeletion) {
      this(number, timeMs, precedesDeletion, false);
    }
  }

  /** Whether an earlier point may be better than this one. */
  public boolean isImpaired() {
    return !losses.isEmpty() || !lags.isEmpty();
  }

  /** Whether its writer had secrets, and no key to encrypt them. */
  public boolean lacksSecrets() {
    return secretCount > 0 && secrets == null;
  }

  public boolean maySplitTransactions() {
    return client.filter(ClientView::maySplitTransactions).isPresent();
  }

  /** The time of a partition's state. */
  public long timeOf(LogId id) {
    return lags.containsKey(id) ? lags.get(id).sinceMs() : timeMs;
  }

  public Optional<LogCopy> find(LogId id) {
    return logs.stream().filter(log -> log.id().equals(id)).findFirst();
  }

  /** The points that are listed while this is the newest one. */
  public List<Entry> listed() {
    return Stream.concat(earlier.stream(), Stream.of(new Entry(number, timeMs, false))).toList();
  }

  /** All that it needs. */
  public Stream<Run> runs() {
    return Stream.concat(
        Stream.of(metadata, secrets).filter(Objects::nonNull),
        logs.stream().flatMap(log -> log.runs().stream()));
  }

  public long sizeBytes() {
    return logs.stream().mapToLong(LogCopy::sizeBytes).sum();
  }

  public Set<Uuid> topicIds() {
    return logs.stream().map(log -> log.id().topicId()).collect(Collectors.toSet());
  }
}
