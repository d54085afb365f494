package io.tidelog.cluster;

import io.tidelog.broker.node.ClusterHost;
import io.tidelog.broker.node.ClusterMember;

/** Found by the broker through {@link java.util.ServiceLoader}. */
public final class KraftProvider implements ClusterMember.Provider {
  @Override
  public ClusterMember create(ClusterHost host) {
    return new KraftNode(host);
  }
}
