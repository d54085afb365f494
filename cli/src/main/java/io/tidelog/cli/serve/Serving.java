package io.tidelog.cli.serve;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.BrokerStartException;
import io.tidelog.broker.StartupError;
import io.tidelog.broker.node.BrokerHooks;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.StopRequest;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.console.ConsoleSettings;
import io.tidelog.feature.TestApiSpec;
import io.tidelog.quota.ConnectionQuotas;
import io.tidelog.registry.RegistrySettings;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.InstantSource;
import java.util.Map;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import org.slf4j.LoggerFactory;

/** Runs a broker in the foreground until it is asked to stop. */
public final class Serving {
  private final Streams streams;
  private final StopRequest stop;

  public Serving(Streams streams, StopRequest stop) {
    this.streams = streams;
    this.stop = stop;
  }

  /**
   * Starts the broker, prints the ready line and waits for the stop signal.
   *
   * @return the exit code of a clean shutdown
   * @throws CommandException if startup or shutdown fails
   */
  public int run(ServeOptions given) {
    limitNameCache();
    ServeWarmUp.start();
    CountDownLatch asked = new CountDownLatch(1);
    stop.whenAsked(asked::countDown);
    Map<String, String> environment = System.getenv();
    // First of all: a logger keeps the level that it was created with.
    ServeLogging logging = ServeLogging.of(given, environment);
    logging.apply();
    try (TemporaryData temporary =
        given.isTemporary() ? TemporaryData.until(streams.in(), asked::countDown) : null) {
      ServeOptions options = temporary == null ? given : given.withData(temporary.directory());
      Container container = new Container(environment, InstantSource.system());
      BrokerSettings settings = new ServeSettings(options, environment, container).resolve();
      container.prepare(settings);
      return serve(settings, container, asked);
    } catch (CommandException e) {
      if (!logging.isJson() || !LoggerFactory.getLogger(Serving.class).isErrorEnabled()) {
        throw e;
      }
      LoggerFactory.getLogger(Serving.class).error(e.getMessage());
      return e.exitCode();
    } finally {
      logging.drain();
    }
  }

  /** Not {@code Security.setProperty}, whose flight recorder event adds a quarter to startup. */
  private static void limitNameCache() {
    if (System.getProperty("sun.net.inetaddr.ttl") == null) {
      System.getProperties()
          .putIfAbsent(
              "java.security.properties",
              Serving.class.getResource("name-cache.properties").toString());
    }
  }

  private int serve(BrokerSettings settings, Container container, CountDownLatch asked) {
    try (ServedJmx jmx = new ServedJmx(settings)) {
      if (settings.explicit().getOrDefault(TestApiSpec.ADDRESS, "").isEmpty()) {
        serveNode(settings, container, jmx, asked);
      } else {
        serveTestNode(settings, container, asked);
      }
    } catch (BrokerStartException e) {
      if (e.error() == StartupError.JOIN_FAILED && asked.getCount() == 0) {
        return ExitCode.OK;
      }
      throw CommandException.unreachable(ServeSettings.withCode(e.error(), e.getMessage()));
    } catch (IOException e) {
      throw CommandException.failed("Shutdown was not clean: " + e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return ExitCode.OK;
  }

  private void serveNode(
      BrokerSettings settings, Container container, ServedJmx jmx, CountDownLatch asked)
      throws IOException, InterruptedException {
    // The console closes last, so that its health checks report the shutdown.
    try (ServedConsole console =
            wantsConsole(settings.explicit()) ? new ServedConsole(settings) : null;
        Broker broker = Broker.start(settings, new Hooks(asked, console))) {
      if (console != null) {
        console.startRegistry(broker);
      }
      CompletableFuture<String> failure = broker.failure();
      failure.thenRun(asked::countDown);
      jmx.show(broker);
      try {
        announce(() -> broker, settings, container, asked);
        if (console == null) {
          asked.await();
        } else {
          console.serveUntil(asked, broker);
        }
      } finally {
        jmx.hide();
      }
      requireNo(failure);
    }
  }

  private void serveTestNode(BrokerSettings settings, Container container, CountDownLatch asked)
      throws IOException, InterruptedException {
    try (TestNode node = new TestNode(settings)) {
      node.failure().thenRun(asked::countDown);
      announce(node::broker, settings, container, asked);
      if (settings.explicit().get(TestApiSpec.ADDRESS).strip().matches(".*:0+")) {
        streams.out().println("The test API is at " + node.apiUrl());
        streams.out().flush();
      }
      asked.await();
      requireNo(node.failure());
    }
  }

  private void announce(
      Supplier<Broker> broker, BrokerSettings settings, Container container, CountDownLatch asked) {
    container.reportReadiness(broker, asked);
    streams.out().println(ready(broker.get(), settings));
    for (String line : container.linesThatToolsWaitFor(settings)) {
      streams.out().println(line);
    }
    streams.out().flush();
  }

  private static void requireNo(CompletableFuture<String> failure) {
    if (failure.isDone()) {
      throw CommandException.failed("The node has stopped. " + failure.join());
    }
  }

  /**
   * Lets the stop signal end the wait for a quorum, and health checks begin before it.
   *
   * @param console null if there is none
   */
  public record Hooks(CountDownLatch asked, ServedConsole console) implements BrokerHooks {
    @Override
    public void gateOpened(ConnectionQuotas connections) {
      if (console != null) {
        console.gateOpened(connections);
      }
    }

    @Override
    public boolean isCancelled() {
      return asked.getCount() == 0;
    }

    @Override
    public boolean sharesProcess() {
      return false;
    }
  }

  /** The names are constants, so a broker without a console loads none of its classes. */
  public static boolean wantsConsole(Map<String, String> values) {
    return !values.getOrDefault(ConsoleSettings.ADDRESS, "").isEmpty()
        || !values.getOrDefault(RegistrySettings.ADDRESS, "").isEmpty()
        || !values.getOrDefault(ConsoleSettings.METRICS_ADDRESS, "").isEmpty();
  }

  private static String ready(Broker broker, BrokerSettings settings) {
    StringJoiner addresses = new StringJoiner(", ");
    broker.addresses().forEach(address -> addresses.add(hostAndPort(address)));
    StringJoiner directories = new StringJoiner(", ");
    settings.dataDirectories().forEach(directory -> directories.add(directory.toString()));
    return "Tidelog is ready at " + addresses + ", data in " + directories;
  }

  private static String hostAndPort(InetSocketAddress address) {
    String host = address.getAddress().getHostAddress();
    return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + address.getPort();
  }
}
