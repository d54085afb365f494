package io.tidelog.feature;

import static org.apache.kafka.common.config.ConfigDef.Type.STRING;

import io.tidelog.config.FeatureSpec;
import io.tidelog.config.InternalTopic;
import io.tidelog.config.ServerSettings;
import io.tidelog.config.Setting;
import io.tidelog.config.SettingRows;
import io.tidelog.health.Diagnosis;
import io.tidelog.health.FeatureReport.Problem;
import io.tidelog.health.Finding.Check;
import io.tidelog.health.Finding.Kind;
import io.tidelog.health.HealthRules;
import io.tidelog.replica.Partition;
import io.tidelog.storage.config.LogSettings.SchemaValidation;
import io.tidelog.storage.txn.Decisions;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The declaration of the schema registry. */
public final class RegistrySpec implements FeatureSpec, HealthRules {
  public static final String NAME = "the schema registry";
  public static final String ADDRESS = "tidelog.registry.address";
  public static final String TOPIC = "_schemas";

  /** Clients remember the ids of schemas. */
  public static final Decisions DECISIONS = Decisions.ALL;

  public static final Check CHECK = new Check("REGISTRY");
  public static final Kind REGISTRY_UNAVAILABLE = CHECK.failure("REGISTRY_UNAVAILABLE");
  public static final Kind REGISTRY_READ_ONLY = CHECK.warning("REGISTRY_READ_ONLY");
  public static final Kind SCHEMAS_UNREADABLE = CHECK.warning("SCHEMAS_UNREADABLE");
  public static final Kind SCHEMAS_UNSUPPORTED = CHECK.warning("SCHEMAS_UNSUPPORTED");
  public static final Kind SCHEMAS_AMBIGUOUS = CHECK.warning("SCHEMAS_AMBIGUOUS");

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public String artifact() {
    return "tidelog-registry";
  }

  @Override
  public List<Setting> settings() {
    SettingRows rows = new SettingRows(Setting.Section.LISTENERS);
    rows.text(
        ADDRESS,
        STRING,
        null,
        "The HOST:PORT of the [schema registry](../operate/registry.md). Without it there is no registry.");
    rows.text(
        "tidelog.registry.listener.name",
        STRING,
        null,
        "The listener whose login and TLS the schema registry uses. The default is the strictest one.");
    rows.text(
        "tidelog.registry.compatibility.level",
        STRING,
        "backward",
        "The compatibility level that applies until a client sets a global one.");
    return rows.toList();
  }

  @Override
  public boolean isEnabled(ServerSettings settings) {
    return !settings.explicit().getOrDefault(ADDRESS, "").isBlank();
  }

  @Override
  public List<String> addresses() {
    return List.of(ADDRESS);
  }

  @Override
  public List<InternalTopic> topics() {
    return List.of(
        new InternalTopic(
            TOPIC,
            Map.of("offsets.topic.replication.factor", "3"),
            "_schemas holds the schema registry, which would give its ids again. Restart without tidelog.registry.address first."));
  }

  @Override
  public Check check() {
    return CHECK;
  }

  @Override
  public void diagnose(Diagnosis diagnosis) {
    for (int broker : diagnosis.lacking(report -> report.used().contains(CHECK))) {
      diagnosis.onBroker(
          REGISTRY_READ_ONLY,
          broker,
          "broker %d has no registry, so no schema can be registered while it leads _schemas"
              .formatted(broker),
          "Give every broker a tidelog.registry.address.");
    }
    diagnosis.checkIfUsed(CHECK, NAME, "the schemas can be read and written");
  }

  @Override
  public Stream<Problem> problemsWhileOff(Stream<Partition> replicas) {
    return replicas
        .filter(Partition::isLeader)
        .filter(leader -> leader.settings().schemaValidation() != SchemaValidation.NONE)
        .map(leader -> leader.topicPartition().topic())
        .distinct()
        .map(topic ->
            new Problem(
                REGISTRY_UNAVAILABLE,
                topic,
                topic + " has tidelog.schema.validation, but this broker has no registry",
                "Producers fail. Give every broker a tidelog.registry.address, or unset the topic's config."));
  }
}
