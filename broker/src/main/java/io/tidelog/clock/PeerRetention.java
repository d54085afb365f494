package io.tidelog.clock;

import io.tidelog.config.BrokerConfigDef;
import io.tidelog.config.ConfigLookup;
import io.tidelog.config.ConfigValue;
import io.tidelog.health.FeatureReport.Problem;
import io.tidelog.health.Finding;
import io.tidelog.replica.MetadataCache;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.config.RetentionClock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeConfigsResponse;
import org.apache.kafka.image.ConfigurationsImage;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a broker knows of the retention in the other brokers' settings files. The invariant: <b>a
 * broker deletes nothing by its static settings that those of another broker would keep.</b>
 * Followers adopt their leader's log start offset, so one file would decide for all replicas.
 * Thread-safe.
 *
 * <ul>
 *   <li>A topic's config and a dynamic broker config are choices, and apply as they are.
 *   <li>A stopped broker counts until it is unregistered. Otherwise a rolling restart of the others
 *       could leave the wrong file in charge.
 *   <li>A running broker that has not responded counts as keeping everything, but only for {@link
 *       PeerClocks#PATIENCE_MS} after startup.
 *   <li>A broker reports its own settings, never those that it has adopted. Otherwise no rolling
 *       restart could shorten the retention.
 * </ul>
 */
@NullMarked
final class PeerRetention {
  private static final Logger LOG = LoggerFactory.getLogger(PeerRetention.class);
  private static final String TIME = "retention.ms";
  private static final String SIZE = "retention.bytes";
  private static final String POLICY = "cleanup.policy";
  private static final String CLOCK = "tidelog.retention.clock";
  private static final List<String> CONFIGS = List.of(TIME, SIZE, POLICY, CLOCK);
  private static final LogSettings KEEPS_ALL =
      LogSettings.of(Map.of(TIME, "-1", SIZE, "-1", POLICY, ""));

  /** The broker settings that are compared. */
  static final List<String> SETTINGS =
      CONFIGS.stream().flatMap(config -> BrokerConfigDef.synonymsOf(config).stream()).toList();

  private final MetadataCache cache;
  private final LongSupplier nanoTime;
  private final long startNanos;

  /** By broker id. Empty for a broker that denies the request. */
  private final Map<Integer, Optional<LogSettings>> peers = new ConcurrentSkipListMap<>();

  PeerRetention(MetadataCache cache, LongSupplier nanoTime) {
    this.cache = cache;
    this.nanoTime = nanoTime;
    this.startNanos = nanoTime.getAsLong();
  }

  /** This broker's static values of {@link #SETTINGS}, with those that it holds. */
  Map<String, String> own() {
    Map<String, String> values = new TreeMap<>();
    for (ConfigValue set : cache.configs().ofServer(ConfigurationsImage.EMPTY, SETTINGS)) {
      values.put(set.name(), set.value());
    }
    return values;
  }

  void retainBrokers(Set<Integer> registered) {
    peers.keySet().retainAll(registered);
  }

  /** Takes the static values of {@link #SETTINGS} that a broker has reported. */
  void heard(int broker, Map<String, String> settings) {
    LogSettings theirs = defaultsOf(settings);
    Optional<LogSettings> before = peers.put(broker, Optional.of(theirs));
    if (before == null || !before.map(LogSettings::values).equals(Optional.of(theirs.values()))) {
      differences(broker, theirs).forEach(why -> LOG.warn("Retention waits: {}", why));
    }
  }

  /** Takes a response to DescribeConfigs with synonyms, from Kafka or an earlier release. */
  void heard(int broker, DescribeConfigsResponseData response) {
    var result = response.results().getFirst();
    if (result.errorCode() == Errors.NONE.code()) {
      byte isStatic = DescribeConfigsResponse.ConfigSource.STATIC_BROKER_CONFIG.id();
      Map<String, String> settings = new HashMap<>();
      result.configs().stream()
          .flatMap(config -> config.synonyms().stream())
          .filter(synonym -> synonym.source() == isStatic && synonym.value() != null)
          .forEach(synonym -> settings.put(synonym.name(), synonym.value()));
      heard(broker, settings);
    } else if (result.errorCode() == Errors.CLUSTER_AUTHORIZATION_FAILED.code()
        && peers.putIfAbsent(broker, Optional.empty()) == null) {
      LOG.warn(
          "This broker cannot compare its retention with that of broker {}, because it lacks DescribeConfigs on the cluster. Make sure that both have the same log.retention.* and log.cleanup.policy.",
          broker);
    }
  }

  /** Whether a broker counts as keeping everything until it responds. */
  boolean awaits(int broker) {
    BrokerRegistration registration = cache.image().cluster().broker(broker);
    return broker != cache.node().nodeId()
        && !peers.containsKey(broker)
        && registration != null
        && !registration.fenced()
        && TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong() - startNanos)
            < PeerClocks.PATIENCE_MS;
  }

  /** The settings by which retention may delete from a topic that has these settings here. */
  LogSettings agreed(String topic, LogSettings own) {
    MetadataImage image = cache.image();
    Map<String, String> ofTopic = image.configs().configMapForResource(ConfigLookup.topic(topic));
    LogSettings agreed = own;
    for (int broker : image.cluster().brokers().keySet()) {
      LogSettings theirs =
          awaits(broker) ? KEEPS_ALL : peers.getOrDefault(broker, Optional.empty()).orElse(own);
      for (String config : CONFIGS) {
        if (keepsMore(config, theirs, agreed) && isStatic(config, ofTopic)) {
          Map<String, String> values = new HashMap<>(agreed.values());
          values.put(config, theirs.values().get(config));
          agreed = LogSettings.of(values);
        }
      }
    }
    return agreed;
  }

  List<Problem> problems() {
    List<String> reasons = new ArrayList<>();
    peers.forEach((broker, theirs) ->
        theirs.ifPresent(settings -> reasons.addAll(differences(broker, settings))));
    String advice =
        "Give all brokers' files the same value, or choose one for the cluster with `tidelog configs set --broker-defaults NAME=VALUE`. A stopped broker counts until it is unregistered.";
    // The other brokers usually have the same file, so one of them is enough.
    return reasons.stream()
        .limit(1)
        .map(
            why -> new Problem(Finding.Kind.RETENTION_WAITS, "", "retention waits: " + why, advice))
        .toList();
  }

  private List<String> differences(int broker, LogSettings theirs) {
    LogSettings own = defaultsOf(own());
    return CONFIGS.stream()
        .filter(config -> keepsMore(config, theirs, own) && isStatic(config, Map.of()))
        .map(config ->
            "its %s is \"%s\", but broker %d keeps more records with \"%s\", so that value applies here too"
                .formatted(
                    BrokerConfigDef.synonymsOf(config).getFirst(),
                    own.values().get(config),
                    broker,
                    theirs.values().get(config)))
        .toList();
  }

  private boolean isStatic(String config, Map<String, String> ofTopic) {
    return cache.configs().ofTopic(cache.image().configs(), ofTopic, config).stream()
        .allMatch(set -> set.source() == ConfigSource.STATIC_BROKER_CONFIG);
  }

  private static LogSettings defaultsOf(Map<String, String> settings) {
    return new ConfigLookup(settings, 0).logSettings(ConfigurationsImage.EMPTY, Map.of());
  }

  private static boolean keepsMore(String config, LogSettings one, LogSettings other) {
    return switch (config) {
      case TIME -> isLarger(one.retentionMs(), other.retentionMs());
      case SIZE -> isLarger(one.retentionBytes(), other.retentionBytes());
      case POLICY -> !one.deletes() && other.deletes();
      default ->
          one.retentionClock() != RetentionClock.RECORD
              && other.retentionClock() == RetentionClock.RECORD;
    };
  }

  /** A negative limit is no limit. */
  private static boolean isLarger(long limit, long other) {
    return other >= 0 && (limit < 0 || limit > other);
  }
}
