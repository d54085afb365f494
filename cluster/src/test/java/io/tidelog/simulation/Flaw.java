package io.tidelog.simulation;

import io.tidelog.cluster.controller.HungBrokers;
import io.tidelog.replica.LeaderReplica;
import io.tidelog.replica.Partition;
import io.tidelog.replication.LeaderFlaw;
import java.util.Map;
import java.util.function.LongSupplier;
import org.apache.kafka.common.protocol.ApiMessage;

/** A broker that lacks one rule. The simulation must fail with each of them. */
interface Flaw {
  Flaw NONE = new Flaw() {};

  /** Every leader has this flaw. */
  static Flaw of(LeaderFlaw flaw) {
    return new Flaw() {
      @Override
      public void afterEvent(Simulation sim, Machine machine) {
        for (Partition partition : machine.replicas()) {
          if (partition instanceof LeaderReplica led) {
            flaw.injectInto(led.leader());
          }
        }
      }
    };
  }

  /** Further settings of each broker. */
  default Map<String, String> settings() {
    return Map.of();
  }

  /** Whether the controller is Kafka's even while partitions grow. */
  default boolean keepsRemovedReplicasEligible() {
    return false;
  }

  default HungBrokers hungBrokers(LongSupplier clockMs) {
    return new HungBrokers(clockMs, Scenario.SESSION_MS);
  }

  /** Runs after each event of a broker whose logs are open. */
  default void afterEvent(Simulation sim, Machine machine) {}

  /** How much longer than usual a request takes. */
  default long delayMs(ApiMessage request) {
    return 0;
  }

  /** May replace a request. The sender is null for a client. */
  default ApiMessage onRequest(BrokerProcess sender, ApiMessage request) {
    return request;
  }
}
