package io.tidelog.cli;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.BrokerStartException;
import io.tidelog.broker.InvalidSettingException;
import io.tidelog.broker.StartupError;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.StopRequest;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.config.SettingsFile;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.concurrent.CountDownLatch;

/** Runs a broker in the foreground until it is asked to stop. */
final class Serving {
  private static final String LISTENERS = "listeners";
  private static final String ADVERTISED = "advertised.listeners";

  private final Streams streams;
  private final StopRequest stop;

  Serving(Streams streams, StopRequest stop) {
    this.streams = streams;
    this.stop = stop;
  }

  /**
   * Starts the broker, prints the ready line and waits for the stop signal.
   *
   * @return the exit code of a clean shutdown
   * @throws CommandException if startup or shutdown fails
   */
  int run(ServeOptions options) {
    CountDownLatch asked = new CountDownLatch(1);
    stop.whenAsked(asked::countDown);
    BrokerSettings settings = settings(options);
    try (Broker broker = Broker.start(settings)) {
      streams.out().println(ready(broker, settings));
      streams.out().flush();
      asked.await();
    } catch (BrokerStartException e) {
      throw CommandException.unreachable(withCode(e.error(), e.getMessage()));
    } catch (IOException e) {
      throw CommandException.failed("Shutdown was not clean: " + e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return ExitCode.OK;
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

  private static BrokerSettings settings(ServeOptions options) {
    Map<String, String> values = new LinkedHashMap<>();
    if (options.config() != null) {
      values.putAll(read(Path.of(options.config())));
    }
    if (options.data() != null) {
      values.put("log.dirs", options.data());
    }
    try {
      if (options.listen() != null) {
        requireNoSecureListener(LISTENERS, values, options.set());
        requireNoSecureListener(ADVERTISED, values, options.set());
        values.put(LISTENERS, "PLAINTEXT://" + options.listen());
        // The file's advertised address would send clients to whatever listens at the old one.
        values.remove(ADVERTISED);
      }
      values.putAll(options.set());
      return BrokerSettings.of(values);
    } catch (InvalidSettingException e) {
      throw CommandException.usage(withCode(e.error(), e.getMessage()));
    }
  }

  /** --listen changes the address. It must not turn a TLS or SASL listener into a plaintext one. */
  private static void requireNoSecureListener(
      String name, Map<String, String> file, Map<String, String> set) {
    if (!file.containsKey(name) || set.containsKey(name) || set.containsKey(LISTENERS)) {
      return;
    }
    Map<String, String> listeners = new LinkedHashMap<>(file);
    listeners.putAll(set);
    listeners
        .keySet()
        .retainAll(List.of(name, "listener.security.protocol.map", "controller.listener.names"));
    try {
      BrokerSettings.of(listeners);
    } catch (InvalidSettingException e) {
      if (e.error() == StartupError.UNSUPPORTED_SECURITY) {
        throw e;
      }
    }
  }

  private static Map<String, String> read(Path file) {
    try {
      return SettingsFile.read(file);
    } catch (IllegalArgumentException e) {
      throw CommandException.usage(
          withCode(
              StartupError.INVALID_SETTINGS_FILE,
              file + " is not a valid properties file: " + e.getMessage()));
    } catch (NoSuchFileException e) {
      throw unreadable(file + " does not exist");
    } catch (AccessDeniedException e) {
      throw unreadable(file + " cannot be read: permission denied");
    } catch (IOException e) {
      throw unreadable(file + " cannot be read: " + e.getMessage());
    }
  }

  private static CommandException unreadable(String message) {
    return CommandException.unreachable(withCode(StartupError.UNREADABLE_SETTINGS_FILE, message));
  }

  private static String withCode(StartupError error, String message) {
    return "[" + error.code() + "] " + message;
  }
}
