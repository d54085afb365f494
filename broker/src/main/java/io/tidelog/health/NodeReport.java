package io.tidelog.health;

import io.tidelog.storage.heal.SourceId;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Predicate;

/**
 * What only a broker itself knows. A list that the coverage does not include is empty.
 *
 * @param version null unless the broker has reported it, which 0.3 does not
 * @param nowMs the time of the broker's clock
 * @param controller the active controller; null if the broker has lost touch with the quorum
 * @param voters those in the broker's copy of the metadata log
 * @param metadataOffset how far it has applied that log; 0.7 and earlier do not report it
 * @param open the transactions in its led partitions that have written nothing for a while
 * @param replicationFactors those that topics are still to be created with, by the setting's name
 */
public record NodeReport(
    Coverage coverage,
    String version,
    long nowMs,
    Integer controller,
    List<Integer> voters,
    OptionalLong metadataOffset,
    List<Directory> directories,
    List<Damage> damage,
    List<OpenTransaction> open,
    List<Certificate> certificates,
    Map<String, Integer> replicationFactors,
    FeatureReport features) {

  /** How much a broker has reported. */
  public enum Coverage {
    COMPLETE,
    /** Kafka and Tidelog before 0.3 report nothing else. */
    DIRECTORIES,
    DENIED,
    /** The broker did not respond, or its response could not be used. */
    NONE,
    NOT_ASKED
  }

  /**
   * A data directory.
   *
   * @param totalBytes negative if the space is unknown
   * @param isFull whether produce is rejected
   * @param failure why it is offline; null if it is online
   */
  public record Directory(
      String path, long totalBytes, long freeBytes, boolean isFull, String failure) {}

  /**
   * Offsets that a replica cannot read.
   *
   * @param what names them, as the object of "cannot read"
   * @param silent the sources that were asked for them, and did not respond
   */
  public record Damage(
      String topic, int partition, State state, String what, List<SourceId> silent) {

    /** What can still become of the offsets. */
    public enum State {
      /** The replica is copying them from another. */
      HEALING,
      /** No reachable replica has them, and this one follows. */
      UNAVAILABLE_ON_FOLLOWER,
      /** No reachable replica has them, and this one leads. */
      UNAVAILABLE,
      /** A single node has no other replica. */
      CORRUPT
    }
  }

  /**
   * A transaction that is open in a partition.
   *
   * @param isUndecided whether it may have lost its marker, and no coordinator knows its outcome
   */
  public record OpenTransaction(
      String topic, int partition, long producerId, long startOffset, boolean isUndecided) {
    public OpenTransaction(String topic, int partition, long producerId, long startOffset) {
      this(topic, partition, producerId, startOffset, false);
    }

    /** As in DescribeProducers, the producer and the offset need Read on the topic. */
    static List<OpenTransaction> seenBy(
        List<OpenTransaction> all, Predicate<String> mayDescribe, Predicate<String> mayRead) {
      return all.stream()
          .filter(one -> mayDescribe.test(one.topic))
          .map(one -> mayRead.test(one.topic) ? one : new OpenTransaction(one.topic, -1, -1, -1))
          .distinct()
          .toList();
    }

    boolean isHidden() {
      return producerId < 0;
    }
  }

  /** A certificate that a listener depends on. */
  public record Certificate(String listener, String subject, long notBeforeMs, long notAfterMs) {}

  static NodeReport of(Coverage coverage) {
    return of(coverage, List.of());
  }

  static NodeReport of(Coverage coverage, List<Directory> directories) {
    return new NodeReport(
        coverage,
        null,
        0,
        null,
        List.of(),
        OptionalLong.empty(),
        directories,
        List.of(),
        List.of(),
        List.of(),
        Map.of(),
        FeatureReport.NONE);
  }

  public boolean isComplete() {
    return coverage == Coverage.COMPLETE;
  }

  /** The reported version, or what the form of the report implies; null if it is unknown. */
  String knownVersion() {
    return switch (coverage) {
      case COMPLETE -> version == null ? "0.3" : version;
      case DIRECTORIES -> "Kafka, or an old release";
      case DENIED, NONE, NOT_ASKED -> null;
    };
  }

  /** Leaves out what a user with these permissions on topics may not see. */
  NodeReport about(Predicate<String> mayDescribe, Predicate<String> mayRead) {
    return new NodeReport(
        coverage,
        version,
        nowMs,
        controller,
        voters,
        metadataOffset,
        directories,
        damage.stream().filter(one -> mayDescribe.test(one.topic())).toList(),
        OpenTransaction.seenBy(open, mayDescribe, mayRead),
        certificates,
        replicationFactors,
        features.about(mayDescribe));
  }
}
