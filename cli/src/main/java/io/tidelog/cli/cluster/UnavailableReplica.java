package io.tidelog.cli.cluster;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.healing.Healer.Unavailable;
import io.tidelog.healing.UnavailableConfigs;
import io.tidelog.storage.ids.TopicPartition;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.config.ConfigResource;

/** A replica with offsets that no reachable replica has, as its broker reports it. */
record UnavailableReplica(int broker, Unavailable offsets) {

  /** False for Kafka and for releases before 0.3. */
  static boolean areReportedIn(Config configs) {
    return configs.get(UnavailableConfigs.COUNT) != null;
  }

  static KafkaFuture<Config> configsOf(BrokerAdmin admin, int broker) {
    return admin.admin().describeConfigs(List.of(resource(broker))).values().get(resource(broker));
  }

  private static ConfigResource resource(int broker) {
    return new ConfigResource(ConfigResource.Type.BROKER, Integer.toString(broker));
  }

  KafkaFuture<Void> giveUp(BrokerAdmin admin) {
    ConfigEntry entry =
        new ConfigEntry(
            UnavailableConfigs.name(offsets.partition()),
            UnavailableConfigs.format(offsets.ranges()));
    List<AlterConfigOp> subtract = List.of(new AlterConfigOp(entry, AlterConfigOp.OpType.SUBTRACT));
    return admin.admin().incrementalAlterConfigs(Map.of(resource(broker), subtract)).all();
  }

  /** One replica in the configs of a broker. */
  static Optional<UnavailableReplica> in(int broker, Config configs, TopicPartition partition) {
    return Optional.ofNullable(configs.get(UnavailableConfigs.name(partition)))
        .flatMap(entry -> in(broker, new Config(List.of(entry))).stream().findFirst());
  }

  /** The replicas in the configs of a broker, by partition. */
  static List<UnavailableReplica> in(int broker, Config configs) {
    return configs.entries().stream()
        .filter(entry -> entry.name().startsWith(UnavailableConfigs.PREFIX) && entry.isReadOnly())
        .filter(entry -> entry.value() != null)
        .map(entry -> UnavailableConfigs.parse(entry.name(), entry.value()))
        .sorted(Comparator.comparing(Unavailable::partition))
        .map(offsets -> new UnavailableReplica(broker, offsets))
        .toList();
  }
}
