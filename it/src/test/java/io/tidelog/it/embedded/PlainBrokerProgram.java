package io.tidelog.it.embedded;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import java.nio.file.Path;

/** Starts the broker without isolation, and prints why it could not. */
public final class PlainBrokerProgram {
  private PlainBrokerProgram() {}

  public static void main(String[] args) throws Exception {
    try (Broker broker = Broker.start(BrokerSettings.embedded(Path.of(args[0])))) {
      System.out.println("started on " + broker.port());
    } catch (IllegalStateException e) {
      System.out.println(e.getMessage());
    }
  }
}
