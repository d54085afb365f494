package io.tidelog.cluster.controller;

import io.tidelog.config.ClusterSettings;
import io.tidelog.config.ServerSettings;
import java.util.Collection;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.requests.CreateTopicsRequest;
import org.apache.kafka.metadata.BrokerRegistration;
import org.jspecify.annotations.NullMarked;

/**
 * Chooses the replicas of a new topic if neither the request nor default.replication.factor does:
 * three, or as many as a smaller cluster has brokers. Kafka's default of 1 loses a topic with one
 * disk.
 */
@NullMarked
record DefaultReplicas(ServerSettings settings, ClusterSettings cluster) {
  private static final String SETTING = "default.replication.factor";

  void applyTo(CreateTopicsRequestData request, Collection<BrokerRegistration> registered) {
    if (settings.explicit().containsKey(SETTING)) {
      return;
    }
    // The controller rejects a factor that needs a cordoned broker.
    long cordoned = registered.stream().filter(broker -> !broker.hasUncordonedDirs()).count();
    long brokers = Math.max(1, Math.max(registered.size(), expectedBrokers()) - cordoned);
    for (CreatableTopic topic : request.topics()) {
      if (topic.replicationFactor() == CreateTopicsRequest.NO_REPLICATION_FACTOR
          && topic.assignments().isEmpty()) {
        topic.setReplicationFactor((short) Math.min(brokers, settings.integer(SETTING)));
      }
    }
  }

  /**
   * In a new cluster, a topic must not get fewer replicas because a node starts late. So the voters
   * count as brokers if this one is a broker. Some may be only controllers, but a cluster with too
   * few brokers has had to lower the factor of the offsets topic.
   */
  private int expectedBrokers() {
    return cluster.isBroker()
        ? Math.clamp(
            cluster.controllers().size(), 1, settings.integer("offsets.topic.replication.factor"))
        : 1;
  }
}
