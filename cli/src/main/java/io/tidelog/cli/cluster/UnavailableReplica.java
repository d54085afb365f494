package io.tidelog.cli.cluster;

import io.tidelog.replica.Healer.Unavailable;
import io.tidelog.replica.UnavailableConfigs;
import java.util.Comparator;
import java.util.List;
import org.apache.kafka.clients.admin.Config;

/** A replica with offsets that no reachable replica has, as its broker reports it. */
record UnavailableReplica(int broker, Unavailable offsets) {

  /** False for Kafka and for releases before 0.3. */
  static boolean areReportedIn(Config configs) {
    return configs.get(UnavailableConfigs.COUNT) != null;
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
