package io.tidelog.simulation;

import io.tidelog.cluster.controller.HungBrokers;
import java.util.Map;
import java.util.function.LongSupplier;
import org.apache.kafka.common.protocol.ApiMessage;

/** A broker that lacks one rule. The simulation must fail with each of them. */
interface Flaw {
  Flaw NONE = new Flaw() {};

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
