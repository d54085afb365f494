package io.tidelog.replica;

import io.tidelog.config.ConfigLookup;
import io.tidelog.config.ConfigValue;
import io.tidelog.storage.runtime.Throttle;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.image.ConfigurationsImage;

/**
 * Limits the replication traffic of a reassignment on one side, the leader's or the follower's. It
 * follows Kafka's dynamic configs {@code SIDE.replication.throttled.rate} of the broker and {@code
 * SIDE.replication.throttled.replicas} of each topic. Thread-safe.
 */
public final class ReplicationThrottle {
  static final String MOVE_RATE = "replica.alter.log.dirs.io.max.bytes.per.second";

  /** Throttles no replica. */
  public static final ReplicationThrottle NONE = new ReplicationThrottle("leader", -1, () -> 0);

  private static final String ALL_REPLICAS = "*";

  /** A throttled fetch waits for replica.fetch.wait.max.ms, and must not lose that time's bytes. */
  private static final long MAX_SAVED_MS = 2000;

  /**
   * In-sync replicas can exceed the rate for days. Kafka remembers their traffic about this long.
   */
  private static final long MAX_IN_SYNC_DELAY_MS = 10_000;

  /** Longer than the time between two fetches of a paused replica. */
  private static final long RECENT_MS = 5000;

  private final LongSupplier nowMs;
  private final String rateConfig;
  private final String replicasConfig;
  private final int nodeId;
  private final Throttle throttle;
  private volatile long exceededMs = Long.MIN_VALUE;

  /** The entries "partition:broker" or "*" by topic. Empty while there is no rate. */
  private volatile Map<String, Set<String>> throttled = Map.of();

  /**
   * @param side "leader" or "follower"
   */
  ReplicationThrottle(String side, int nodeId, LongSupplier nowMs) {
    this.rateConfig = side + ".replication.throttled.rate";
    this.replicasConfig = side + ".replication.throttled.replicas";
    this.nodeId = nodeId;
    this.nowMs = nowMs;
    this.throttle = new Throttle(nowMs, MAX_SAVED_MS);
  }

  /** Whether the bytes of this broker's replica count towards the rate. */
  public boolean isThrottled(String topic, int partition) {
    Set<String> entries = throttled.get(topic);
    return entries != null
        && (entries.contains(ALL_REPLICAS) || entries.contains(partition + ":" + nodeId));
  }

  /** Whether throttled replicas that are not in sync must pause. */
  public boolean isExceeded() {
    boolean isExceeded = throttle.delayMs() > 0;
    if (isExceeded) {
      exceededMs = nowMs.getAsLong();
    }
    return isExceeded;
  }

  /** Whether {@link #isExceeded} has paused replicas in the last seconds. */
  public boolean wasExceededRecently() {
    return exceededMs > nowMs.getAsLong() - RECENT_MS;
  }

  public String rateConfig() {
    return rateConfig;
  }

  /** Counts bytes of a throttled replica that is in sync, and so never pauses. */
  public void recordInSync(long bytes) {
    throttle.recordUpTo(bytes, MAX_IN_SYNC_DELAY_MS);
  }

  /** Counts bytes of a throttled replica that is catching up. */
  public void record(long bytes) {
    throttle.record(bytes);
  }

  void follow(ConfigLookup lookup, ConfigurationsImage configs) {
    long rate = rate(lookup.ofServer(configs, List.of(rateConfig)));
    throttle.limitTo((double) rate);
    throttled = rate == Long.MAX_VALUE ? Map.of() : entriesByTopic(configs);
  }

  /** The rate of moves between this broker's data directories. */
  static long moveRate(ConfigLookup lookup, ConfigurationsImage configs) {
    return Math.max(1, rate(lookup.ofServer(configs, List.of(MOVE_RATE))));
  }

  /** A controller stores broker configs unchecked, so an invalid rate is no limit. */
  private static long rate(List<ConfigValue> values) {
    try {
      long rate = values.isEmpty() ? -1 : Long.parseLong(values.get(0).value().trim());
      return rate < 0 ? Long.MAX_VALUE : rate;
    } catch (NumberFormatException invalid) {
      return Long.MAX_VALUE;
    }
  }

  private Map<String, Set<String>> entriesByTopic(ConfigurationsImage configs) {
    Map<String, Set<String>> byTopic = new HashMap<>();
    configs
        .resourceData()
        .forEach((resource, image) -> {
          String list = image.data().get(replicasConfig);
          if (resource.type() == ConfigResource.Type.TOPIC && list != null) {
            byTopic.put(
                resource.name(),
                Arrays.stream(list.split(",")).map(String::trim).collect(Collectors.toSet()));
          }
        });
    return byTopic;
  }
}
