package io.tidelog.cli;

import io.tidelog.config.FeatureSpec;
import io.tidelog.config.InternalTopic;
import io.tidelog.config.ServerSettings;
import io.tidelog.config.Setting;
import io.tidelog.config.SettingRows;
import io.tidelog.controller.Controller;
import io.tidelog.controller.NewTopic;
import io.tidelog.feature.NodeFeature;
import io.tidelog.health.Diagnosis;
import io.tidelog.health.FeatureReport;
import io.tidelog.health.Finding;
import io.tidelog.health.HealthRules;
import io.tidelog.http.access.HttpSettings;
import java.io.IOException;
import java.net.ServerSocket;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef;

/** A whole feature, with a listener, a topic and a finding. Only two service files name it. */
public final class Doorbell implements FeatureSpec, HealthRules, NodeFeature.Provider {
  static final String ADDRESS = "tidelog.doorbell.address";
  static final String REPLICAS = "tidelog.doorbell.replication.factor";
  static final String TOPIC = "_visitors";

  private static final Finding.Check CHECK = new Finding.Check("DOORBELL");
  private static final Finding.Kind NOBODY_HOME = CHECK.warning("NOBODY_HOME", "Open the door.");

  @Override
  public String name() {
    return "the doorbell";
  }

  @Override
  public String artifact() {
    return "doorbell";
  }

  @Override
  public List<Setting> settings() {
    SettingRows rows = new SettingRows(Setting.Section.LISTENERS);
    rows.text(ADDRESS, ConfigDef.Type.STRING, null, "The HOST:PORT of the doorbell.");
    rows.number(REPLICAS, ConfigDef.Type.INT, "1", 1, "Replicas of its topic.");
    return rows.toList();
  }

  @Override
  public boolean isEnabled(ServerSettings settings) {
    return settings.explicit().containsKey(ADDRESS);
  }

  @Override
  public List<String> addresses() {
    return List.of(ADDRESS);
  }

  @Override
  public List<InternalTopic> topics() {
    return List.of(new InternalTopic(TOPIC, Map.of(REPLICAS, "3"), "It lists the visitors."));
  }

  @Override
  public Finding.Check check() {
    return CHECK;
  }

  @Override
  public void diagnose(Diagnosis diagnosis) {
    diagnosis.checkIfUsed(CHECK, name(), "somebody is at home");
  }

  @Override
  public NodeFeature start(NodeFeature.Host host) throws IOException {
    ServerSettings settings = host.node().cache().settings();
    ServerSocket listener = new ServerSocket();
    listener.bind(HttpSettings.parseAddress(ADDRESS, settings.text(ADDRESS)));
    NewTopic topic =
        NewTopic.named(TOPIC)
            .withPartitions(1)
            .withReplicationFactor(settings.integer(REPLICAS))
            .withConfigs(Map.of("min.insync.replicas", "1"));
    var unused = host.node().control().createTopics(List.of(topic), Controller.Mode.APPLY);
    return new Running(listener);
  }

  private record Running(ServerSocket listener) implements NodeFeature {
    @Override
    public FeatureReport report() {
      String detail = "nobody responds at " + listener.getInetAddress().getHostAddress();
      return FeatureReport.of(CHECK, Stream.of(new FeatureReport.Problem(NOBODY_HOME, "", detail)));
    }

    @Override
    public Phase shutdownPhase() {
      return Phase.REQUESTS;
    }

    @Override
    public void close() throws IOException {
      listener.close();
    }
  }
}
