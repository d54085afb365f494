package io.tidelog.cluster.controller;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.controller.ClusterControlManager;
import org.apache.kafka.controller.ReplicationControlManager;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.server.common.TopicIdPartition;
import org.jspecify.annotations.NullMarked;

/**
 * What Kafka's controller knows after all appended records. Use it only on the controller's thread.
 * An image would not do: on a combined node, the thread that loads it may wait for a hung disk.
 */
@NullMarked
public record ControllerState(ReplicationControlManager replication, long lastOffset) {
  private static final Field CLUSTER =
      ControllerInternals.field(ReplicationControlManager.class, "clusterControl");
  private static final Field TOPICS =
      ControllerInternals.field(ReplicationControlManager.class, "topicsByName");
  private static final Method MIN_ISR =
      ControllerInternals.method(ReplicationControlManager.class, "getTopicEffectiveMinIsr", 1);

  /**
   * A partition of one broker.
   *
   * @param otherElectable the other members of the ISR that could lead, in the order of preference
   */
  record Hosted(
      TopicIdPartition id, PartitionRegistration state, int minIsr, List<Integer> otherElectable) {}

  void checkBrokerEpoch(int brokerId, long epoch) {
    cluster().checkBrokerEpoch(brokerId, epoch);
  }

  List<Hosted> partitionsOf(int brokerId) {
    List<Hosted> hosted = new ArrayList<>();
    for (Map.Entry<?, ?> topic :
        ((Map<?, ?>) ControllerInternals.read(TOPICS, replication)).entrySet()) {
      Uuid id = (Uuid) topic.getValue();
      int minIsr = (Integer) ControllerInternals.call(MIN_ISR, replication, topic.getKey());
      PartitionRegistration state;
      for (int index = 0;
          (state = ControllerInternals.partition(replication, id, index)) != null;
          index++) {
        if (Replicas.contains(state.replicas, brokerId)) {
          hosted.add(
              new Hosted(
                  new TopicIdPartition(id, index), state, minIsr, electable(state, brokerId)));
        }
      }
    }
    return hosted;
  }

  private List<Integer> electable(PartitionRegistration state, int except) {
    ClusterControlManager cluster = cluster();
    return Arrays.stream(state.replicas)
        .filter(id -> id != except && Replicas.contains(state.isr, id))
        .filter(id -> cluster.isActive(id) && cluster.hasOnlineDir(id, state.directory(id)))
        .boxed()
        .toList();
  }

  private ClusterControlManager cluster() {
    return (ClusterControlManager) ControllerInternals.read(CLUSTER, replication);
  }
}
