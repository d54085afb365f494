package io.tidelog.broker;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/**
 * A test with a fresh broker on a real directory and one client. It has one event loop on any
 * machine: tests count on requests of several connections being read in turn.
 */
abstract class WithBroker {
  @TempDir Path directory;
  TestBroker broker;
  DataClient client;

  @BeforeEach
  void start() throws IOException {
    broker =
        TestBroker.start(
            BrokerSettings.embedded(directory).with("num.network.threads", "" + loops()));
    client = broker.dataClient();
  }

  /** A test that does not count on that order returns four. */
  int loops() {
    return 1;
  }

  @AfterEach
  void stop() throws IOException {
    client.close();
    broker.close();
  }

  /** A clean stop and a start on the same directory. */
  void restart() throws IOException {
    stop();
    start();
  }
}
