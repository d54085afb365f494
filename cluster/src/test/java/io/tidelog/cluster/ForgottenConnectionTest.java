package io.tidelog.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ForgottenConnectionTest {
  @Test
  void a_forwarded_request_is_repeated_on_a_new_connection(@TempDir Path root) throws Exception {
    try (TestCluster cluster = TestCluster.start(root, 1, Map.of());
        Firewall firewall = new Firewall(Utils.getPort(cluster.controllerAddress(1)))) {
      Map<String, String> settings = cluster.settingsOf(2);
      settings.put("controller.quorum.voters", "1@127.0.0.1:" + firewall.port());
      settings.put("controller.socket.timeout.ms", "2000");
      cluster.start(2, settings);
      try (RawClient client = RawClient.connect(cluster.address(2))) {
        assertThat(validate(client)).isEqualTo(Errors.NONE);

        firewall.forget();

        assertThat(validate(client)).isEqualTo(Errors.NONE);
      }
    }
  }

  /** A slow machine may repeat it too, so it changes nothing. */
  private static Errors validate(RawClient client) throws IOException {
    CreateTopicsRequestData request =
        new CreateTopicsRequestData().setTimeoutMs(60_000).setValidateOnly(true);
    request
        .topics()
        .add(
            new CreateTopicsRequestData.CreatableTopic()
                .setName("new")
                .setNumPartitions(1)
                .setReplicationFactor((short) 1));
    return client.errorOf(request, 7);
  }
}
