package io.tidelog.cli;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.StartupError;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.console.Console;
import io.tidelog.console.ConsoleSettings;
import java.io.IOException;
import java.util.concurrent.CountDownLatch;

/** The console and the metrics address of {@code tidelog serve}. */
final class ServedConsole implements AutoCloseable {
  private final ConsoleSettings settings;
  private Console console;

  /**
   * Checks the settings and the ports, so that a mistake is reported before the broker starts.
   *
   * @throws CommandException if the console could not start
   */
  ServedConsole(BrokerSettings broker) {
    try {
      settings = new ConsoleSettings(broker);
      settings.requireFreePorts();
    } catch (IllegalArgumentException e) {
      throw CommandException.usage(
          ServeSettings.withCode(StartupError.INVALID_SETTING, e.getMessage()));
    } catch (IOException e) {
      throw cannotListen(e);
    }
  }

  /** Starts now that the broker is ready. When this returns, the broker may be closed. */
  void serveUntil(CountDownLatch asked, Broker broker) throws InterruptedException {
    Console.tuneJdk();
    try {
      console = Console.start(broker.internals(), settings);
    } catch (IOException e) {
      throw cannotListen(e);
    }
    try {
      asked.await();
    } finally {
      console.drain();
    }
  }

  private static CommandException cannotListen(IOException cause) {
    return CommandException.unreachable(
        ServeSettings.withCode(StartupError.LISTEN_FAILED, cause.getMessage()));
  }

  @Override
  public void close() {
    if (console != null) {
      console.close();
    }
  }
}
