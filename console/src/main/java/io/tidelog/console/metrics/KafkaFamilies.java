package io.tidelog.console.metrics;

import io.tidelog.metrics.ApiStats;
import io.tidelog.metrics.QuorumMetrics;
import io.tidelog.metrics.RemoteProbe;
import io.tidelog.metrics.snapshot.BrokerMonitor;
import io.tidelog.metrics.snapshot.TopicStats;
import java.io.IOException;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiKeys;

/** The families of a broker that include all with an MBean. They wait for no other node. */
final class KafkaFamilies {
  private final BrokerMonitor monitor;
  private final NetworkFamilies network = new NetworkFamilies();

  KafkaFamilies(BrokerMonitor monitor) {
    this.monitor = monitor;
  }

  void write(Exposition out) throws IOException {
    List<TopicStats> topics = monitor.topics();
    TopicFamilies.write(out, monitor.totalTraffic(), topics, monitor.cluster());
    ReplicationFamilies.write(out, topics, monitor.replication());
    Optional<QuorumMetrics> quorum = monitor.features().find(QuorumMetrics.class);
    if (quorum.isPresent()) {
      new QuorumFamilies(out, quorum.get()).write();
    } else {
      QuorumFamilies.writeUncleanElections(out, 0);
    }
    RequestFamilies.write(out, withCommonOnes(monitor.apis()));
    RequestFamilies.writeWaiting(out, monitor);
    network.write(out, monitor.listeners());
    Optional<RemoteProbe> remote = monitor.features().find(RemoteProbe.class);
    if (remote.isPresent()) {
      RemoteFamilies.write(out, remote.get());
    }
    StorageFamilies.write(out, monitor);
  }

  /** Some agents look for their MBeans only once. */
  private static List<ApiStats> withCommonOnes(List<ApiStats> used) {
    Map<ApiKeys, ApiStats> apis = new EnumMap<>(ApiKeys.class);
    Stream.of(ApiKeys.PRODUCE, ApiKeys.FETCH, ApiKeys.METADATA)
        .forEach(api -> apis.put(api, ApiStats.unused(api)));
    used.forEach(stats -> apis.put(stats.api(), stats));
    return List.copyOf(apis.values());
  }
}
