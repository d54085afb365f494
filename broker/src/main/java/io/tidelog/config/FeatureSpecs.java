package io.tidelog.config;

import io.tidelog.disk.Disk;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.stream.Stream;
import org.apache.kafka.common.internals.Topic;

/** Finds the features' declarations, and adds what they declare to what every node has. */
public final class FeatureSpecs {
  /**
   * The declarations in this jar, in the order of startup. They are named here because a search for
   * services opens every jar, which would slow each startup. The test API is first, so that it
   * rejects a store before anything reads that store.
   */
  static final List<FeatureSpec> BUILT_IN =
      load("TestApiSpec", "TierSpec", "BackupSpec", "RegistrySpec");

  /** Searches the class path on first use. */
  private static final class Found {
    static final List<FeatureSpec> SPECS =
        ServiceLoader.load(FeatureSpec.class, FeatureSpec.class.getClassLoader()).stream()
            .map(ServiceLoader.Provider::get)
            .toList();
  }

  private FeatureSpecs() {}

  private static List<FeatureSpec> load(String... classes) {
    List<FeatureSpec> specs = new ArrayList<>();
    for (String name : classes) {
      try {
        Class<?> type = Class.forName("io.tidelog.feature." + name);
        specs.add(type.asSubclass(FeatureSpec.class).getConstructor().newInstance());
      } catch (ReflectiveOperationException e) {
        throw new LinkageError("The jar of tidelog-broker is incomplete", e);
      }
    }
    return List.copyOf(specs);
  }

  public static List<FeatureSpec> all() {
    return Stream.concat(BUILT_IN.stream(), Found.SPECS.stream()).toList();
  }

  static Stream<Setting> settingsInOtherJars() {
    return Found.SPECS.stream().flatMap(spec -> spec.settings().stream());
  }

  /** The features that these settings turn on, in the order of startup. */
  public static List<FeatureSpec> enabledIn(ServerSettings settings) {
    boolean searches = false;
    for (String name : settings.explicit().keySet()) {
      searches |= BrokerConfigDef.mayBeInOtherJar(name);
    }
    List<FeatureSpec> enabled = new ArrayList<>();
    for (FeatureSpec spec : searches ? all() : BUILT_IN) {
      if (spec.isEnabled(settings)) {
        enabled.add(spec);
      }
    }
    return enabled;
  }

  /** Why these directories need a built-in feature that the settings leave off. */
  public static Optional<String> whyMissing(
      ServerSettings settings, Disk disk, List<Path> directories) {
    for (FeatureSpec spec : BUILT_IN) {
      for (Path directory : directories) {
        Optional<String> reason = spec.whyRequiredBy(disk, directory);
        if (reason.isPresent() && !spec.isEnabled(settings)) {
          return reason;
        }
      }
    }
    return Optional.empty();
  }

  /** The settings that hold the HOST:PORT of a listener other than Kafka's. */
  public static List<String> addresses() {
    return Stream.concat(
            Stream.of("tidelog.console.address", "tidelog.metrics.address"),
            all().stream().flatMap(spec -> spec.addresses().stream()))
        .toList();
  }

  /** The coordinators' topics, and those of these features. */
  public static List<InternalTopic> topicsWith(List<FeatureSpec> features) {
    return Stream.concat(
            Stream.of(
                new InternalTopic(
                    Topic.GROUP_METADATA_TOPIC_NAME,
                    Map.of("offsets.topic.replication.factor", "3"),
                    null),
                InternalTopic.of(
                    Topic.TRANSACTION_STATE_TOPIC_NAME,
                    "transaction.state.log.replication.factor",
                    "transaction.state.log.min.isr"),
                InternalTopic.of(
                    Topic.SHARE_GROUP_STATE_TOPIC_NAME,
                    BrokerConfigDef.SHARE_STATE_REPLICAS,
                    BrokerConfigDef.SHARE_STATE_MIN_ISR)),
            features.stream().flatMap(spec -> spec.topics().stream()))
        .toList();
  }

  /** The topic with this name, if it belongs to a feature that these settings turn on. */
  public static Optional<InternalTopic> topicInUse(String name, ServerSettings settings) {
    for (FeatureSpec spec : enabledIn(settings)) {
      for (InternalTopic topic : spec.topics()) {
        if (topic.name().equals(name)) {
          return Optional.of(topic);
        }
      }
    }
    return Optional.empty();
  }

  /** The topics of enabled features that clients must not delete, truncate or repartition. */
  public static List<KeptTopic> keptTopics(ServerSettings settings) {
    return enabledIn(settings).stream()
        .flatMap(spec ->
            spec.topics().stream()
                .filter(topic -> topic.whyKept() != null)
                .map(topic -> new KeptTopic(topic.name(), spec.name())))
        .toList();
  }

  public static Optional<KeptTopic> keptTopic(String name, ServerSettings settings) {
    return keptTopics(settings).stream().filter(topic -> topic.name().equals(name)).findFirst();
  }
}
