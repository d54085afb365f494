package io.tidelog.cli.cluster;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.terminal.Output;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.internals.Topic;

/** The defaults that make three replicas count, and that a single node leaves at 1. */
final class ReplicatedDefaults {
  private static final String MIN_ISR = "min.insync.replicas";
  private static final String DEFAULT_FACTOR = "default.replication.factor";
  private static final int REPLICAS = 3;

  private ReplicatedDefaults() {}

  /** They must follow the moves: a partition that is being copied has only its old ISR. */
  static List<Step> steps(BrokerAdmin admin, int replicationFactor) {
    List<Step> steps = new ArrayList<>();
    if (replicationFactor >= REPLICAS) {
      if (isOne(admin, Configs.broker(Reassignment.brokers(admin).get(0).id()))) {
        steps.add(raise(admin, new ConfigResource(ConfigResource.Type.BROKER, ""), "by default"));
      }
      // These topics have a value of their own, which the default does not override.
      for (String name :
          List.of(Topic.TRANSACTION_STATE_TOPIC_NAME, Topic.SHARE_GROUP_STATE_TOPIC_NAME)) {
        if (isOne(admin, Configs.topic(name))) {
          steps.add(raise(admin, Configs.topic(name), "for " + name));
        }
      }
    }
    return steps;
  }

  private static boolean isOne(BrokerAdmin admin, ConfigResource resource) {
    return Configs.read(admin, List.of(resource), MIN_ISR, UnknownTopicOrPartitionException.class)
        .containsValue("1");
  }

  private static Step raise(BrokerAdmin admin, ConfigResource resource, String where) {
    AlterConfigOp two = new AlterConfigOp(new ConfigEntry(MIN_ISR, "2"), AlterConfigOp.OpType.SET);
    return new Step(
        "raise-min-isr",
        "set " + MIN_ISR + "=2 " + where,
        () ->
            admin.await(
                MIN_ISR + " could not be set",
                admin.admin().incrementalAlterConfigs(Map.of(resource, List.of(two))).all()));
  }

  /** The controllers' setting decides, and only that of a node with both roles can be read. */
  static void warn(BrokerAdmin admin, int replicationFactor, Output output) {
    Set<Integer> voters = Membership.voters(admin).keySet();
    List<Integer> behind =
        Reassignment.brokers(admin).stream()
            .map(Node::id)
            .filter(voters::contains)
            .filter(id -> Configs.ofBroker(admin, id, DEFAULT_FACTOR).equals(Optional.of("1")))
            .sorted()
            .toList();
    if (replicationFactor > 1 && !behind.isEmpty()) {
      output.note(
          "New topics still get one replica. Set default.replication.factor=%d in the files of the nodes %s, and restart them one at a time."
              .formatted(replicationFactor, behind));
    }
  }
}
