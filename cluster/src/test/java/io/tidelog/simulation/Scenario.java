package io.tidelog.simulation;

import io.tidelog.broker.BrokerSettings;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;

/**
 * What a seed decides before the first event.
 *
 * @param fetchBytes the most that a follower gets of one partition in one response
 * @param retentionMs that of the plain topic, or -1
 * @param faultGapMs the longest time between two faults
 */
record Scenario(
    long seed,
    int brokers,
    boolean isFsync,
    int fetchBytes,
    boolean hasCompaction,
    boolean hasTransactions,
    long retentionMs,
    int faultGapMs,
    Set<Fault> faults,
    Set<Extra> extras) {
  static final String CLUSTER_ID = "c2ltdWxhdGVkY2x1c3Rlcg";
  static final long SESSION_MS = 1000;
  static final long DELETE_RETENTION_MS = 1500;

  private static final Map<Map<String, String>, BrokerSettings> PARSED = new ConcurrentHashMap<>();

  /** What only some seeds have. */
  enum Extra {
    /** The transactions commit offsets. */
    GROUP_OFFSETS,
    /** A topic with one replica. */
    SOLE_REPLICA,
    /** A {@link ShareWorkload}. */
    SHARE_GROUP,
    /** A reassignment leaves a partition one replica, and the next adds the others again. */
    GROWTH,
    /** A {@link Tuning}. */
    TUNED,
    /** A {@link WrongClock}. */
    WRONG_CLOCK,
    /** {@link Journaling}. */
    JOURNAL,
    /** {@link Hangs}. */
    HANGS,
    /** The controller ignores what heartbeats report about disks, as Kafka and 0.6 do. */
    OLD_CONTROLLER,
    /** Broker 1 does not watch its disks, as Kafka and 0.6 do not. */
    OLD_BROKER,
    /** One replica is enough to commit. */
    MIN_ISR_1,
    /** Fetches and periodic tasks have their default intervals. */
    DEFAULT_INTERVALS,
    /** An {@link OrdinaryDay}. The extras below occur only with it. */
    ORDINARY_DAY,
    /** All topics have one replica, including those of the coordinators. */
    UNREPLICATED,
    /** The timestamps of transactional records are far from the brokers' clock. */
    EVENT_TIME,
    /** The faults end with a power cut of all brokers, after which one stays down. */
    BROKER_STAYS_DOWN
  }

  static final String SOLE = "sole";

  Scenario(
      long seed,
      int brokers,
      boolean isFsync,
      int fetchBytes,
      boolean hasCompaction,
      boolean hasTransactions,
      long retentionMs,
      int faultGapMs,
      Set<Fault> faults) {
    this(
        seed,
        brokers,
        isFsync,
        fetchBytes,
        hasCompaction,
        hasTransactions,
        retentionMs,
        faultGapMs,
        faults,
        Set.of());
  }

  /** A topic. */
  record TopicPlan(
      String name, Uuid id, int partitions, int replicas, Map<String, String> configs) {
    TopicPlan(String name, Uuid id, int partitions, Map<String, String> configs) {
      this(name, id, partitions, name.startsWith(SOLE) ? 1 : 3, configs);
    }

    boolean isCompacted() {
      return "compact".equals(configs.get("cleanup.policy"));
    }

    TopicPlan withOneReplica() {
      Map<String, String> changed = new HashMap<>(configs);
      changed.put("min.insync.replicas", "1");
      return new TopicPlan(name, id, partitions, 1, changed);
    }

    /** Whether clients decide what its records are. */
    boolean hasClientRecords() {
      return !isInternal() || name.equals(Topic.GROUP_METADATA_TOPIC_NAME);
    }

    boolean isInternal() {
      return name.startsWith("__") || name.startsWith("dlq."); // Only brokers write to these.
    }
  }

  /** Few kinds of faults reach states that many together would hide, so their number varies. */
  static Scenario of(long seed) {
    SplittableRandom random = new SplittableRandom(~seed);
    int percent = random.nextInt(25, 90);
    Set<Fault> faults = EnumSet.noneOf(Fault.class);
    for (Fault fault : Fault.values()) {
      if (random.nextInt(100) < percent) {
        faults.add(fault);
      }
    }
    Scenario plain =
        new Scenario(
            seed,
            faults.contains(Fault.REASSIGNMENT) ? 4 : 3,
            random.nextInt(3) == 0,
            random.nextBoolean() ? 200 : 4000,
            random.nextBoolean(),
            random.nextInt(3) == 0,
            random.nextInt(4) == 0 ? 4000 : -1,
            random.nextInt(500, 2000),
            faults);
    Set<Extra> extras = EnumSet.noneOf(Extra.class);
    if (plain.hasTransactions && random.nextBoolean()) {
      extras.add(Extra.GROUP_OFFSETS);
    }
    if (random.nextInt(3) == 0) {
      extras.add(Extra.SOLE_REPLICA);
    }
    if (random.nextInt(12) == 0) {
      extras.add(Extra.SHARE_GROUP);
      faults.removeAll(ShareWorkload.DESTRUCTIVE);
    }
    return plain.with(faults, extras);
  }

  /**
   * Partitions grow from one replica, which is below min.insync.replicas. Power cuts come only with
   * fsync, because one replica may otherwise lose what it has committed.
   */
  static Scenario growth(long seed) {
    Set<Fault> faults =
        EnumSet.of(
            Fault.REASSIGNMENT,
            Fault.STALLED_FETCHES,
            Fault.LATE_PROPOSAL,
            Fault.LATE_METADATA,
            Fault.ELECTION);
    boolean isFsync = seed % 3 == 2;
    if (seed % 3 > 0) {
      faults.addAll(List.of(Fault.SHUTDOWN, isFsync ? Fault.POWER_CUT : Fault.KILL));
    }
    return new Scenario(seed, 3, isFsync, 200, false, false, -1, 500, faults, Set.of(Extra.GROWTH));
  }

  /** Transactions with page-cache durability, under the faults of an {@link OrdinaryDay}. */
  static Scenario ordinaryDay(long seed) {
    SplittableRandom random = new SplittableRandom(~seed);
    Set<Fault> faults = EnumSet.of(Fault.POWER_CUT);
    for (Fault fault : List.of(Fault.SHUTDOWN, Fault.KILL)) {
      if (random.nextBoolean()) {
        faults.add(fault);
      }
    }
    Set<Extra> extras = EnumSet.of(Extra.ORDINARY_DAY);
    int brokers = random.nextInt(3) == 0 ? 1 : 3;
    if (brokers == 1 || random.nextInt(5) == 0) {
      extras.add(Extra.UNREPLICATED);
    } else if (random.nextInt(3) == 0) {
      extras.add(Extra.BROKER_STAYS_DOWN);
    } else if (random.nextInt(3) == 0) {
      extras.add(Extra.SOLE_REPLICA);
    }
    for (Extra extra : List.of(Extra.GROUP_OFFSETS, Extra.EVENT_TIME)) {
      if (random.nextBoolean()) {
        extras.add(extra);
      }
    }
    if (random.nextInt(5) == 0) {
      extras.add(Extra.SHARE_GROUP);
    }
    return new Scenario(
        seed,
        brokers,
        false,
        random.nextInt(4) == 0 ? 200 : 4000,
        random.nextBoolean(),
        true,
        random.nextInt(4) == 0 ? 4000 : -1,
        random.nextInt(1500, 5000),
        faults,
        extras);
  }

  /** Half of these seeds have no fault but the {@link Hangs}, and so allow more checks. */
  static Scenario hangs(long seed) {
    SplittableRandom random = new SplittableRandom(~seed);
    Set<Fault> faults = EnumSet.noneOf(Fault.class);
    Set<Extra> extras = EnumSet.of(Extra.HANGS);
    if (seed % 2 == 1) {
      Stream.of(
              Fault.LOST_MESSAGES,
              Fault.LATE_MESSAGES,
              Fault.LATE_METADATA,
              Fault.STALLED_FETCHES,
              Fault.CONTROLLER_OUTAGE,
              Fault.ISOLATION,
              Fault.ELECTION,
              Fault.SHUTDOWN,
              Fault.KILL)
          .filter(fault -> random.nextInt(3) == 0)
          .forEach(faults::add);
    } else if (random.nextInt(3) == 0) {
      extras.add(Extra.MIN_ISR_1);
    }
    if (random.nextInt(3) == 0) {
      extras.add(Extra.SOLE_REPLICA);
    }
    if (random.nextInt(8) == 0) {
      extras.add(random.nextBoolean() ? Extra.OLD_BROKER : Extra.OLD_CONTROLLER);
    }
    return new Scenario(
        seed,
        3,
        random.nextInt(6) == 0,
        4000,
        false,
        random.nextInt(8) == 0,
        -1,
        3000,
        faults,
        extras);
  }

  boolean isOrdinaryDay() {
    return has(Extra.ORDINARY_DAY);
  }

  Scenario withFaults(Set<Fault> others) {
    return with(others, extras);
  }

  Scenario with(Set<Fault> otherFaults, Set<Extra> otherExtras) {
    return new Scenario(
        seed,
        brokers,
        isFsync,
        fetchBytes,
        hasCompaction,
        hasTransactions,
        retentionMs,
        faultGapMs,
        otherFaults,
        otherExtras);
  }

  /** The brokers get no tidelog.durability. */
  Scenario withDefaultDurability() {
    return new Scenario(
        seed,
        brokers,
        true,
        fetchBytes,
        hasCompaction,
        hasTransactions,
        retentionMs,
        faultGapMs,
        faults,
        extras);
  }

  Scenario tuned() {
    return with(Extra.TUNED);
  }

  Scenario with(Extra extra) {
    Set<Extra> more = EnumSet.of(extra);
    more.addAll(extras);
    return with(faults, more);
  }

  Scenario withWrongClock() {
    Set<Extra> more = EnumSet.of(Extra.WRONG_CLOCK);
    more.addAll(extras);
    long retainedMs = retentionMs < 0 ? WrongClock.RETENTION_MS : retentionMs;
    return new Scenario(
        seed,
        brokers,
        isFsync,
        fetchBytes,
        hasCompaction,
        hasTransactions,
        retainedMs,
        faultGapMs,
        faults,
        more);
  }

  boolean has(Extra extra) {
    return extras.contains(extra);
  }

  boolean has(Fault fault) {
    return faults.contains(fault);
  }

  List<TopicPlan> topics() {
    List<TopicPlan> topics = new ArrayList<>();
    Map<String, String> plain = Map.of("retention.ms", Long.toString(retentionMs));
    topics.add(topic("plain", 1, hasCompaction || has(Extra.SOLE_REPLICA) ? 1 : 2, plain));
    if (has(Extra.SOLE_REPLICA)) {
      topics.add(topic(SOLE, 4, 1, plain));
    }
    Map<String, String> compacted =
        Map.of(
            "cleanup.policy",
            "compact",
            "min.cleanable.dirty.ratio",
            "0.1",
            "delete.retention.ms",
            Long.toString(DELETE_RETENTION_MS));
    if (hasCompaction) {
      topics.add(topic("compacted", 2, 1, compacted));
    }
    if (has(Extra.GROUP_OFFSETS)) {
      topics.add(topic(Topic.GROUP_METADATA_TOPIC_NAME, 5, 1, compacted));
    }
    if (hasTransactions) {
      topics.add(topic(Topic.TRANSACTION_STATE_TOPIC_NAME, 3, 1, compacted));
    }
    if (has(Extra.MIN_ISR_1)) {
      topics.forEach(topic -> topic.configs().put("min.insync.replicas", "1"));
    }
    return topics;
  }

  static TopicPlan topic(String name, int number, int partitions, Map<String, String> own) {
    Map<String, String> configs = new HashMap<>(own);
    configs.put("min.insync.replicas", name.startsWith(SOLE) ? "1" : "2");
    configs.put("segment.bytes", "2500");
    configs.put("index.interval.bytes", "400");
    configs.put("file.delete.delay.ms", "300");
    return new TopicPlan(name, new Uuid(7, number), partitions, configs);
  }

  /** Timeouts are about a tenth of the defaults. No socket is opened at these addresses. */
  BrokerSettings settingsOf(int id, Map<String, String> more) {
    Map<String, String> values = new HashMap<>(more);
    values.put("node.id", Integer.toString(id));
    values.put("cluster.id", CLUSTER_ID);
    values.put("process.roles", "broker");
    values.put("listeners", "PLAINTEXT://127.0.0.1:" + (9100 + id));
    values.put("controller.listener.names", "CONTROLLER");
    values.put("controller.quorum.voters", Network.CONTROLLER + "@127.0.0.1:9093");
    values.put("metadata.log.dir", NodeDisks.METADATA.toString());
    values.put("log.dirs", NodeDisks.DATA.get(0) + "," + NodeDisks.DATA.get(1));
    values.put("num.recovery.threads.per.data.dir", "1");
    if (!isFsync) {
      values.put("tidelog.durability", "page-cache");
    }
    values.put("tidelog.reserved.disk.bytes", "0");
    values.put("broker.heartbeat.interval.ms", "250");
    values.put("broker.session.timeout.ms", Long.toString(SESSION_MS));
    values.put("replica.lag.time.max.ms", "800");
    values.put("replica.fetch.max.bytes", Integer.toString(fetchBytes));
    values.put("replica.fetch.wait.max.ms", "200");
    values.put("replica.fetch.backoff.ms", "100");
    values.put("replica.socket.timeout.ms", "2000");
    values.put("replica.high.watermark.checkpoint.interval.ms", "1500");
    values.put("log.flush.offset.checkpoint.interval.ms", "4000");
    values.put("log.retention.check.interval.ms", "1000");
    values.put("offsets.topic.num.partitions", "1");
    values.put("offsets.commit.timeout.ms", "1000");
    values.put("offsets.load.buffer.size", "8192");
    values.put("log.cleaner.backoff.ms", "700");
    values.put("log.cleaner.dedupe.buffer.size", "16384");
    values.put("log.cleaner.io.buffer.size", "8192");
    values.put("transaction.abort.timed.out.transaction.cleanup.interval.ms", "1000");
    if (has(Extra.WRONG_CLOCK)) {
      // A leader whose clock is behind would reject all records, as Kafka's does.
      values.put("log.message.timestamp.after.max.ms", Long.toString(Long.MAX_VALUE));
    }
    if (has(Extra.DEFAULT_INTERVALS)) {
      values.keySet().removeIf(name -> name.matches("(replica|log|transaction)\\..*\\.ms"));
    }
    if (has(Extra.JOURNAL)) {
      values.putAll(Journaling.settings(seed));
    }
    if (has(Extra.TUNED)) {
      values.putAll(Tuning.settings(seed));
    }
    if (has(Extra.HANGS)) {
      values.put(
          "tidelog.disk.hang.timeout.ms",
          id == 1 && has(Extra.OLD_BROKER) ? "0" : Long.toString(Hangs.TIMEOUT_MS));
      values.put("replica.lag.time.max.ms", Long.toString(3 * Hangs.TIMEOUT_MS));
    }
    return PARSED.computeIfAbsent(values, BrokerSettings::of);
  }
}
