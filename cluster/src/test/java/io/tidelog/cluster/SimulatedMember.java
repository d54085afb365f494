package io.tidelog.cluster;

import io.tidelog.broker.node.ClusterHost;
import io.tidelog.broker.node.ClusterMember;
import io.tidelog.cluster.fetch.SimulatedFetcher;
import io.tidelog.cluster.net.Connector;
import io.tidelog.cluster.net.NodeClients;
import io.tidelog.cluster.raft.MetadataSource;
import org.apache.kafka.common.utils.Time;

/** The real steps of a broker that joins a cluster, with a simulation in the place of Raft. */
public final class SimulatedMember {
  private SimulatedMember() {}

  public static ClusterMember of(
      ClusterHost host,
      Time time,
      Connector connector,
      SimulatedFetcher.Host fetchers,
      MetadataSource metadata) {
    return new KraftNode(
        host,
        time,
        connector,
        (context, name, fetcher) -> SimulatedFetcher.start(fetcher, fetchers)) {
      @Override
      void probeQuorum(NodeClients clients) {}

      @Override
      MetadataSource joinQuorum() {
        return metadata;
      }
    };
  }
}
