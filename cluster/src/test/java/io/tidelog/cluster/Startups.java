package io.tidelog.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.BrokerStartException;
import io.tidelog.broker.StartupError;
import io.tidelog.broker.node.BrokerHooks;
import java.util.Map;

/** Startups that do not succeed. */
final class Startups {
  private Startups() {}

  /** The message with which a node fails to start. */
  static String rejection(Map<String, String> settings, StartupError expected) {
    return failure(settings, BrokerHooks.NONE, expected);
  }

  /** Starts a node, and stops it when its reason to wait contains the text. */
  static String waitingReason(Map<String, String> settings, String text) {
    BrokerHooks untilSaid =
        new BrokerHooks() {
          private boolean hasSaid;

          @Override
          public void waiting(String reason) {
            hasSaid |= reason.contains(text);
          }

          @Override
          public boolean isCancelled() {
            return hasSaid;
          }
        };
    return failure(settings, untilSaid, StartupError.JOIN_FAILED);
  }

  private static String failure(
      Map<String, String> settings, BrokerHooks hooks, StartupError expected) {
    BrokerStartException failure =
        catchThrowableOfType(
            BrokerStartException.class,
            () -> Broker.start(BrokerSettings.of(settings), hooks).close());
    assertThat(failure).as("the failure of the startup").isNotNull();
    assertThat(failure.error()).as(failure.getMessage()).isEqualTo(expected);
    return failure.getMessage();
  }
}
