package io.tidelog.cluster.controller;

import io.tidelog.broker.Broker;
import io.tidelog.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;

/** Node 2 leads everything and forwards to the controller, node 1, until node 1 takes over. */
@Tag("long")
class SharesInClusterTest extends SharesContract {
  private TestCluster cluster;
  private int leader = 2;

  @Override
  List<Integer> start(Path root, Map<String, String> settings) throws IOException {
    settings.put("inter.broker.listener.name", "PLAINTEXT");
    settings.put("sasl.mechanism.inter.broker.protocol", "PLAIN");
    settings.put("broker.session.timeout.ms", Quorums.NEVER_MS);
    cluster = new TestCluster(root, 1, settings);
    cluster.start(1, 2);
    return List.of(2, 1);
  }

  @Override
  Broker leader() {
    return cluster.broker(leader);
  }

  @Override
  Broker controller() {
    return cluster.broker(1);
  }

  @Override
  void replaceLeader() throws IOException {
    cluster.stop(2);
    leader = 1;
  }

  @Override
  void stop() throws IOException {
    cluster.close();
  }
}
