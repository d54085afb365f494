package io.tidelog.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.node.BrokerHooks;
import io.tidelog.health.Survey;
import io.tidelog.net.Server;
import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Map;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EarlyClientsTest {
  private RawClient early;
  private MetadataResponse forHealth;

  @Test
  void a_client_waits_until_the_node_is_unfenced_and_health_does_not(@TempDir Path root)
      throws IOException {
    // With one loop, the response to health shows that the earlier request has been read.
    TestCluster cluster = new TestCluster(root, 1, Map.of("num.network.threads", "1"));
    BrokerHooks whileFenced =
        new BrokerHooks() {
          @Override
          public void listening(Server server) {
            try {
              if (cluster.address(1).endsWith(":" + server.address().getPort())) {
                ask(cluster.address(1));
              }
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          }
        };

    try (Broker broker = Broker.start(BrokerSettings.of(cluster.settingsOf(1)), whileFenced);
        RawClient client = early) {
      assertThat(forHealth.brokers()).isEmpty();
      MetadataResponse response = (MetadataResponse) client.receive();
      assertThat(response.brokers()).containsExactly(response.controller());
      assertThat(response.controller().port()).isEqualTo(broker.port());
    }
  }

  private void ask(String address) throws IOException {
    MetadataRequest request = MetadataRequest.Builder.allTopics().build();
    early = RawClient.connect(address);
    early.send(request);
    try (RawClient health = RawClient.connect(address).as(Survey.CLIENT_ID)) {
      forHealth = health.call(request, MetadataResponse.class);
    }
  }
}
