package io.tidelog.cluster.controller;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** A single node, which restarts. */
class SharesOnOneNodeTest extends SharesContract {
  private Map<String, String> settings;
  private Broker node;

  @Override
  List<Integer> start(Path root, Map<String, String> common) throws IOException {
    settings = common;
    settings.put("node.id", "1");
    settings.put("listeners", "PLAINTEXT://127.0.0.1:0");
    settings.put("log.dirs", root.toString());
    node = Broker.start(BrokerSettings.of(settings));
    return List.of(1);
  }

  @Override
  Broker leader() {
    return node;
  }

  @Override
  Broker controller() {
    return node;
  }

  @Override
  void replaceLeader() throws IOException {
    node.close();
    node = Broker.start(BrokerSettings.of(settings));
  }

  @Override
  void stop() throws IOException {
    node.close();
  }
}
