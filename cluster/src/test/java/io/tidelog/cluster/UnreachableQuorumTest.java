package io.tidelog.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.BrokerStartException;
import io.tidelog.broker.StartupError;
import io.tidelog.broker.node.BrokerHooks;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UnreachableQuorumTest {
  @TempDir Path root;

  @Test
  void the_wait_is_logged_with_the_addresses_of_the_controllers() throws Exception {
    TestCluster cluster = new TestCluster(root, 2, Map.of());
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    BrokerHooks untilLogged =
        new BrokerHooks() {
          @Override
          public boolean isCancelled() {
            return log.toString(StandardCharsets.UTF_8).contains("Node 3 is waiting");
          }
        };
    PrintStream original = System.err;
    System.setErr(new PrintStream(log, true, StandardCharsets.UTF_8));
    try {
      assertThatThrownBy(() -> Broker.start(BrokerSettings.of(cluster.settingsOf(3)), untilLogged))
          .isInstanceOfSatisfying(
              BrokerStartException.class,
              e -> assertThat(e.error()).isEqualTo(StartupError.JOIN_FAILED));
    } finally {
      System.setErr(original);
    }

    assertThat(log.toString(StandardCharsets.UTF_8))
        .contains("quorum at " + cluster.controllerAddress(1) + "," + cluster.controllerAddress(2))
        .contains("Cannot connect to " + cluster.controllerAddress(2));
    assertThat(root).isEmptyDirectory();
  }
}
