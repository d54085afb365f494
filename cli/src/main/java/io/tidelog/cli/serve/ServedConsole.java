package io.tidelog.cli.serve;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.StartupError;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.config.ClusterSettings;
import io.tidelog.console.Console;
import io.tidelog.console.ConsoleSettings;
import io.tidelog.console.HealthOnly;
import io.tidelog.disk.NioDisk;
import io.tidelog.quota.ConnectionQuotas;
import io.tidelog.registry.RegistryServer;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** The console, the metrics address and the schema registry of {@code tidelog serve}. */
public final class ServedConsole implements AutoCloseable {
  /** Starting the console is CPU work, which would slow the clients that waited for the broker. */
  private static final long START_DELAY_MS = 150;

  private final ConsoleSettings settings;
  private final boolean isCluster;
  private Console console;
  private HealthOnly health;
  private RegistryServer registry;

  /** Null until it has started. */
  private volatile Broker controller;

  /**
   * Checks the settings and the ports, so that a mistake is reported before the broker starts.
   *
   * @throws CommandException if the console could not start
   */
  public ServedConsole(BrokerSettings broker) {
    settings = checked(() -> new ConsoleSettings(broker));
    isCluster = ClusterSettings.isCluster(broker.explicit());
  }

  /** Reads the settings of HTTP addresses, and probes their ports. */
  static ConsoleSettings checked(Supplier<ConsoleSettings> reader) {
    try {
      ConsoleSettings settings = reader.get();
      settings.requireFreePorts();
      return settings;
    } catch (IllegalArgumentException e) {
      throw CommandException.ofSetting(
          ServeSettings.withCode(StartupError.INVALID_SETTING, e.getMessage()), e);
    } catch (IOException e) {
      throw cannotListen(e);
    }
  }

  /** A node of a cluster serves health checks while it waits for the others. */
  void gateOpened(ConnectionQuotas connections) {
    try {
      health =
          isCluster
              ? new HealthOnly(
                  settings,
                  connections,
                  this::whyNotReady,
                  () -> Optional.ofNullable(controller).flatMap(Broker::quorum),
                  new NioDisk())
              : null;
    } catch (IOException e) {
      throw cannotListen(e);
    }
  }

  private Optional<String> whyNotReady() {
    Broker started = controller;
    return started == null
        ? Optional.of("The node is waiting to join its cluster.")
        : started.whyNotReady();
  }

  /** Call it before the ready line, which tests wait for. */
  public void startRegistry(Broker broker) {
    try {
      registry =
          settings.registry().isEmpty()
              ? null
              : RegistryServer.start(broker.internals(), settings.registry().get());
    } catch (IOException e) {
      throw cannotListen(e);
    }
  }

  Optional<String> registryUrl() {
    return Optional.ofNullable(registry).map(RegistryServer::url);
  }

  /** When this returns, the broker may be closed. */
  public void serveUntil(CountDownLatch asked, Broker broker) throws InterruptedException {
    try {
      serveConsoleUntil(asked, broker);
    } finally {
      closeRegistry();
    }
  }

  private void closeRegistry() {
    if (registry != null) {
      registry.close();
      registry = null;
    }
  }

  /** Starts shortly after the broker is ready. */
  private void serveConsoleUntil(CountDownLatch asked, Broker broker) throws InterruptedException {
    if (!broker.isBroker() || !settings.hasConsoleOrMetrics()) {
      controller = broker;
      asked.await();
      return;
    }
    if (asked.await(START_DELAY_MS, TimeUnit.MILLISECONDS)) {
      return;
    }
    if (health != null) {
      health.close();
    }
    startConsole(broker);
    try {
      asked.await();
    } finally {
      console.drain();
    }
  }

  void startConsole(Broker broker) {
    try {
      console = settings.hasConsoleOrMetrics() ? Console.start(broker.internals(), settings) : null;
    } catch (IOException e) {
      throw cannotListen(e);
    }
  }

  static CommandException cannotListen(IOException cause) {
    return CommandException.unreachable(
        ServeSettings.withCode(StartupError.LISTEN_FAILED, cause.getMessage()));
  }

  @Override
  public void close() {
    closeRegistry();
    if (health != null) {
      health.close();
    }
    if (console != null) {
      console.close();
    }
  }
}
