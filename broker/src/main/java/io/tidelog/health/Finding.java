package io.tidelog.health;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/**
 * One result of a check.
 *
 * @param kind null if the status is OK or SKIPPED
 * @param count how many brokers, partitions and so on have the problem
 * @param advice what to do; null without a kind
 * @param nodes those that the detail or the advice is about
 * @param topics those that the detail names
 * @param cause the finding that explains all of this one, and has no cause itself; null if unknown
 */
public record Finding(
    Check check,
    Status status,
    Kind kind,
    int count,
    String detail,
    String advice,
    List<Integer> nodes,
    List<String> topics,
    Finding cause) {

  /** What is checked. Each is a constant, here or in a feature's {@link HealthRules}. */
  public static final class Check {
    private static final List<Check> OF_EVERY_NODE = new ArrayList<>();

    public static final Check BROKERS = ofEveryNode("BROKERS");
    public static final Check QUORUM = ofEveryNode("QUORUM");
    public static final Check PARTITIONS = ofEveryNode("PARTITIONS");
    public static final Check REPLICAS = ofEveryNode("REPLICAS");
    public static final Check DISK = ofEveryNode("DISK");
    public static final Check OFFSETS = ofEveryNode("OFFSETS");
    public static final Check TRANSACTIONS = ofEveryNode("TRANSACTIONS");
    public static final Check CERTIFICATES = ofEveryNode("CERTIFICATES");
    public static final Check LIMITS = ofEveryNode("LIMITS");
    public static final Check SHARES = ofEveryNode("SHARES");

    private final String name;
    private final List<Kind> kinds = new CopyOnWriteArrayList<>();

    public Check(String name) {
      this.name = name;
    }

    private static Check ofEveryNode(String name) {
      Check check = new Check(name);
      OF_EVERY_NODE.add(check);
      return check;
    }

    /** All checks, in the order of the results. */
    public static List<Check> all() {
      return Stream.concat(
              OF_EVERY_NODE.stream(), HealthRules.all().stream().map(HealthRules::check))
          .toList();
    }

    /** Declares a kind of finding of this check. */
    public Kind failure(String kind) {
      return add(new Kind(kind, this, Status.FAILED, ""));
    }

    public Kind warning(String kind) {
      return warning(kind, "");
    }

    /** Declares a warning whose advice applies unless a problem has its own. */
    public Kind warning(String kind, String advice) {
      return add(new Kind(kind, this, Status.WARNING, advice));
    }

    private Kind add(Kind kind) {
      kinds.add(kind);
      return kind;
    }

    @Override
    public String toString() {
      return name;
    }
  }

  /** From the best to the worst. */
  public enum Status {
    OK,
    /** The facts are unknown. */
    SKIPPED,
    /** Clients work, but something needs attention. */
    WARNING,
    /** Producers or consumers fail, or nothing would take over from the next failed leader. */
    FAILED
  }

  /** The problems. Their names are in the output and in metrics, so they must not change. */
  public static final class Kind {
    public static final Kind NO_BROKER = Check.BROKERS.failure("NO_BROKER");
    public static final Kind BROKER_DOWN = Check.BROKERS.warning("BROKER_DOWN");
    public static final Kind METADATA_STALE =
        Check.BROKERS.warning(
            "METADATA_STALE",
            "Clients that ask this broker may get wrong leaders, and it may not serve the partitions that it should lead. Check its network to the controllers, the disk of its metadata log, and its log.");
    public static final Kind ADDRESS_SHARED =
        Check.BROKERS.warning(
            "ADDRESS_SHARED",
            "Clients of that listener reach the wrong broker. Give each broker its own host or port in advertised.listeners.");
    public static final Kind OTHER_CLUSTER =
        Check.BROKERS.warning(
            "OTHER_CLUSTER",
            "A client with these bootstrap addresses uses either cluster. Correct the list. If the nodes were meant to be one cluster, they need the same cluster.id and the same controllers.");
    public static final Kind REPLICATION_FAILING =
        Check.BROKERS.warning(
            "REPLICATION_FAILING",
            "Producers with acks=all wait, and then the replicas leave the ISR. Check the listener between the brokers: its advertised address, the firewall, the certificates, the login and super.users.");
    public static final Kind CLOCK_DISAGREES =
        Check.BROKERS.warning(
            "CLOCK_DISAGREES",
            "Compare the time on the brokers' machines, and repair the time synchronization of the wrong one. Until then only retention.bytes limits this broker's disk usage. A clock that is behind has made records look old in topics with LogAppendTime or tidelog.retention.clock=append, so first raise their retention.ms by the difference. A stopped broker's last clock counts until it returns or is unregistered.");
    public static final Kind NO_CONTROLLER = Check.QUORUM.failure("NO_CONTROLLER");
    public static final Kind VOTER_DOWN = Check.QUORUM.warning("VOTER_DOWN");
    public static final Kind QUORUM_AT_RISK = Check.QUORUM.warning("QUORUM_AT_RISK");
    public static final Kind SECOND_QUORUM_POSSIBLE =
        Check.QUORUM.warning("SECOND_QUORUM_POSSIBLE");
    public static final Kind OFFLINE_PARTITIONS = Check.PARTITIONS.failure("OFFLINE_PARTITIONS");
    public static final Kind UNDER_MIN_ISR = Check.PARTITIONS.failure("UNDER_MIN_ISR");
    public static final Kind UNDER_REPLICATED = Check.PARTITIONS.warning("UNDER_REPLICATED");
    public static final Kind REPLICA_THROTTLED = Check.PARTITIONS.warning("REPLICA_THROTTLED");
    public static final Kind REPLICA_SLOW =
        Check.PARTITIONS.warning(
            "REPLICA_SLOW",
            "Producers with acks=all and consumers wait for that follower until it leaves the ISR. Check its network and its disk, and throttle a reassignment that fills them.");
    public static final Kind WRITES_REJECTED =
        Check.PARTITIONS.warning(
            "WRITES_REJECTED",
            "Compare the records with the topic's configs, such as max.message.bytes, cleanup.policy and the limits of timestamps, and the producers' clocks with the broker's. `tidelog clients` names the producers.");
    public static final Kind NO_OFFSETS_TOPIC = Check.REPLICAS.failure("NO_OFFSETS_TOPIC");
    public static final Kind TOO_FEW_BROKERS = Check.REPLICAS.warning("TOO_FEW_BROKERS");
    public static final Kind TOO_FEW_REPLICAS = Check.REPLICAS.warning("TOO_FEW_REPLICAS");
    public static final Kind DISK_FAILED = Check.DISK.failure("DISK_FAILED");
    public static final Kind DISK_FULL = Check.DISK.failure("DISK_FULL");
    public static final Kind FLUSH_FAILING = Check.DISK.failure("FLUSH_FAILING");
    public static final Kind SYNC_STALLED = Check.DISK.failure("SYNC_STALLED");
    public static final Kind SYNC_SLOW =
        Check.DISK.warning(
            "SYNC_SLOW",
            "Producers and transactions wait for this disk, also where the broker only follows. Check the disk's latency, the kernel's log and the limits of the volume. A producer that waits for each record should send several at once. For records that a power cut may lose, set tidelog.durability=page-cache.");
    public static final Kind DISK_NEARLY_FULL = Check.DISK.warning("DISK_NEARLY_FULL");
    public static final Kind RETENTION_WAITS = Check.DISK.warning("RETENTION_WAITS");
    public static final Kind FUTURE_TIMESTAMP =
        Check.DISK.warning(
            "FUTURE_TIMESTAMP",
            "retention.ms deletes neither this segment nor a later one. Correct the producer's timestamps, which are in milliseconds, and lower message.timestamp.after.max.ms. Then set tidelog.retention.clock=append on the topic, or run `tidelog topics delete-records` up to the end of the segment.");
    public static final Kind LOOP_BLOCKED =
        Check.DISK.warning(
            "LOOP_BLOCKED",
            "The usual cause is a read that waited for the disk. Check the disk's latency and the kernel's log. A plugin that blocks and a pause of the process have the same effect.");
    public static final Kind OFFSETS_UNAVAILABLE = Check.OFFSETS.failure("OFFSETS_UNAVAILABLE");
    public static final Kind CORRUPT_DATA = Check.OFFSETS.failure("CORRUPT_DATA");
    public static final Kind OFFSETS_LOST = Check.OFFSETS.warning("OFFSETS_LOST");
    public static final Kind OFFSETS_REUSED = Check.OFFSETS.warning("OFFSETS_REUSED");
    public static final Kind GROUP_LOSING_RECORDS =
        Check.OFFSETS.warning(
            "GROUP_LOSING_RECORDS",
            "`tidelog explain group` says why the group is behind. Raise the topic's retention.ms or retention.bytes until it has caught up.");
    public static final Kind REPLICA_UNHEALED = Check.OFFSETS.warning("REPLICA_UNHEALED");
    public static final Kind HANGING_TRANSACTION =
        Check.TRANSACTIONS.failure("HANGING_TRANSACTION");
    public static final Kind TRANSACTION_IN_DOUBT =
        Check.TRANSACTIONS.warning(
            "TRANSACTION_IN_DOUBT",
            "Its producer and consumers with read_committed wait. Check that this broker reaches the leaders of __transaction_state, and that those have loaded it.");
    public static final Kind CERTIFICATE_EXPIRED =
        Check.CERTIFICATES.failure("CERTIFICATE_EXPIRED");
    public static final Kind CERTIFICATE_EXPIRING =
        Check.CERTIFICATES.warning("CERTIFICATE_EXPIRING");
    public static final Kind LIMIT_REACHED = Check.LIMITS.failure("LIMIT_REACHED");
    public static final Kind LIMIT_NEAR = Check.LIMITS.warning("LIMIT_NEAR");
    public static final Kind LIMIT_ENFORCED = Check.LIMITS.warning("LIMIT_ENFORCED");
    public static final Kind SHARE_PARTITION_BLOCKED =
        Check.SHARES.warning(
            "SHARE_PARTITION_BLOCKED",
            "The group gets no new records from the partition. `tidelog groups in-flight` shows who holds the record. Stop that consumer, or raise share.partition.max.record.locks.");
    public static final Kind DEAD_LETTERS_STUCK =
        Check.SHARES.warning(
            "DEAD_LETTERS_STUCK",
            "The broker keeps the records and tries again. Create or repair the dead-letter topic, or unset the group's errors.deadletterqueue.topic.name.");

    private final String name;
    private final Check check;
    private final Status status;
    private final String usualAdvice;

    private Kind(String name, Check check, Status status, String usualAdvice) {
      this.name = name;
      this.check = check;
      this.status = status;
      this.usualAdvice = usualAdvice;
    }

    public static List<Kind> all() {
      return Check.all().stream().flatMap(check -> check.kinds.stream()).toList();
    }

    @Override
    public String toString() {
      return name;
    }

    public Status status() {
      return status;
    }

    public Finding found(
        int count, String detail, String advice, List<Integer> nodes, List<String> topics) {
      String shown = advice.isEmpty() ? usualAdvice : advice;
      return new Finding(check, status, this, count, detail, shown, nodes, topics, null);
    }
  }

  /** A result without a problem: OK or SKIPPED. */
  public static Finding of(Check check, Status status, String detail) {
    return new Finding(check, status, null, 0, detail, null, List.of(), List.of(), null);
  }

  /** This finding as a consequence of another, or of that one's cause; unchanged for null. */
  public Finding causedBy(Finding other) {
    Finding root = other == null || other.cause == null ? other : other.cause;
    return new Finding(check, status, kind, count, detail, advice, nodes, topics, root);
  }

  /** The name of a constant in the output, such as {@code under-min-isr}; null for null. */
  public static String nameOf(Object constant) {
    return constant == null ? null : constant.toString().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** The worst status. A check that was skipped does not count. */
  public static Status worstOf(List<Finding> findings) {
    return findings.stream()
        .map(Finding::status)
        .filter(status -> status != Status.SKIPPED)
        .max(Status::compareTo)
        .orElse(Status.OK);
  }
}
