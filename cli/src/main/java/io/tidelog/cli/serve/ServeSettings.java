package io.tidelog.cli.serve;

import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.InvalidSettingException;
import io.tidelog.broker.StartupError;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.config.GivenSettings;
import io.tidelog.config.ImageEnvironment;
import io.tidelog.config.Printable;
import io.tidelog.config.ServerSettings;
import io.tidelog.config.SettingsFile;
import io.tidelog.console.ConsoleSettings;
import io.tidelog.feature.TestApiSpec;
import io.tidelog.registry.RegistrySettings;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Combines the settings file, the environment and the options, in rising order of precedence. */
public final class ServeSettings {
  private static final Logger LOG = LoggerFactory.getLogger(ServeSettings.class);
  private static final String LISTENERS = "listeners";
  private static final String ADVERTISED = "advertised.listeners";
  private static final List<String> SECURE_PROTOCOLS = List.of("SSL", "SASL_PLAINTEXT", "SASL_SSL");
  private static final int MAX_NAMED_VARIABLES = 5;

  private final ServeOptions options;
  private final Map<String, String> environment;
  private final Container container;

  /**
   * @param container needed only with {@code --env}
   */
  public ServeSettings(ServeOptions options, Map<String, String> environment, Container container) {
    this.container = container;
    this.options = options;
    this.environment = environment;
  }

  /**
   * The validated settings. Logs what is valid but probably a mistake.
   *
   * @throws CommandException if a source cannot be read or a setting is invalid
   */
  public BrokerSettings resolve() {
    GivenSettings given =
        options.config() == null ? new GivenSettings() : readFile(Path.of(options.config()));
    if (options.env()) {
      GivenSettings variables = readEnvironment();
      if (options.config() != null) {
        container.checkOverrides(Path.of(options.config()), given, variables);
      }
      given.overrideWith(variables);
    } else {
      warnOfIgnoredVariables();
    }
    if (options.data() != null) {
      given.overrideWith(new GivenSettings().put("log.dirs", options.data(), "--data"));
    }
    if (options.listen() != null) {
      requireNoSecureListener(LISTENERS, given);
      requireNoSecureListener(ADVERTISED, given);
      given.put(LISTENERS, "PLAINTEXT://" + options.listen(), "--listen");
      // The file's advertised address would send clients to whatever listens at the old one.
      given.remove(ADVERTISED);
    }
    addConsoleOptions(given);
    GivenSettings set = new GivenSettings();
    for (Map.Entry<String, String> setting : options.set().entrySet()) {
      set.put(setting.getKey(), setting.getValue(), "--set");
    }
    given.overrideWith(set);
    if (options.env()) {
      container.complete(given, options.config() != null);
    }
    keepPageCacheForTests(given);
    for (String warning : given.warnings()) {
      LOG.warn(warning);
    }
    for (String warning : KafkaVariables.warnings(environment)) {
      LOG.warn(warning);
    }
    return validated(given);
  }

  /** Data that is thrown away need not survive a power cut. */
  private void keepPageCacheForTests(GivenSettings given) {
    boolean hasTestApi = !given.values().getOrDefault(TestApiSpec.ADDRESS, "").isBlank();
    if ((options.isTemporary() || hasTestApi)
        && !given.values().containsKey(ServerSettings.DURABILITY)) {
      given.put(ServerSettings.DURABILITY, "page-cache", hasTestApi ? "--test-api" : "--temporary");
    }
  }

  /** The validated settings of a file alone. */
  public static BrokerSettings ofFile(Path file) {
    return validated(readFile(file));
  }

  private static BrokerSettings validated(GivenSettings given) {
    try {
      return BrokerSettings.of(given.values(), given.origins());
    } catch (InvalidSettingException e) {
      throw CommandException.ofSetting(withCode(e.error(), e.getMessage()), e);
    }
  }

  /** {@code --console} without a value keeps the address of the file or the environment. */
  private void addConsoleOptions(GivenSettings given) {
    if (options.console() != null && !options.console().isEmpty()) {
      given.put(ConsoleSettings.ADDRESS, options.console(), "--console");
    } else if ((options.console() != null || options.isConsoleWritable())
        && given.values().getOrDefault(ConsoleSettings.ADDRESS, "").isBlank()) {
      given.put(ConsoleSettings.ADDRESS, ConsoleSettings.DEFAULT_ADDRESS, "--console");
    }
    if (options.isConsoleWritable()) {
      given.put(ConsoleSettings.WRITABLE, "true", "--console-writable");
    }
    addAddress(
        given,
        "--registry",
        options.registry(),
        RegistrySettings.ADDRESS,
        RegistrySettings.DEFAULT_ADDRESS);
    addAddress(
        given, "--test-api", options.testApi(), TestApiSpec.ADDRESS, TestApiSpec.DEFAULT_ADDRESS);
    if (options.metrics() != null) {
      given.put(ConsoleSettings.METRICS_ADDRESS, options.metrics(), "--metrics");
    }
  }

  private static void addAddress(
      GivenSettings given, String option, String value, String setting, String fallback) {
    if (value != null && (!value.isEmpty() || given.values().getOrDefault(setting, "").isBlank())) {
      given.put(setting, value.isEmpty() ? fallback : value, option);
    }
  }

  private GivenSettings readEnvironment() {
    try {
      return ImageEnvironment.read(environment);
    } catch (IOException e) {
      throw unreadable(e.getMessage());
    }
  }

  private void warnOfIgnoredVariables() {
    List<String> names = ImageEnvironment.variablesIn(environment);
    if (!names.isEmpty()) {
      int named = Math.min(names.size(), MAX_NAMED_VARIABLES);
      LOG.warn(
          "Ignoring {}{} in the environment. Add --env to read settings from there.",
          Printable.of(String.join(", ", names.subList(0, named))),
          named < names.size() ? " and " + (names.size() - named) + " more" : "");
    }
  }

  /** --listen changes the address. It must not turn a TLS or SASL listener into a plaintext one. */
  private void requireNoSecureListener(String name, GivenSettings given) {
    if (!given.values().containsKey(name)
        || options.set().containsKey(name)
        || options.set().containsKey(LISTENERS)) {
      return;
    }
    Map<String, String> values = new HashMap<>(given.values());
    values.putAll(options.set());
    List<String> controllers = items(values, "controller.listener.names");
    List<String> protocols = items(values, "listener.security.protocol.map");
    // A config provider could put any protocol in the place of a reference.
    boolean hasReference =
        values.containsKey("config.providers") && protocols.toString().contains("${");
    for (String item : items(values, name)) {
      String listener = item.split(":", -1)[0];
      boolean isSecure = hasReference || listener.contains("${");
      for (String protocol : SECURE_PROTOCOLS) {
        isSecure |= listener.equals(protocol) || protocols.contains(listener + ":" + protocol);
      }
      if (isSecure && !controllers.contains(listener)) {
        throw CommandException.usage(
            withCode(
                StartupError.UNSUPPORTED_SECURITY,
                "%s: --listen would replace listener %s with one that has no TLS and no SASL. To change the address, use --set listeners=NAME://HOST:PORT."
                    .formatted(given.origins().get(name), Printable.of(listener))));
      }
    }
  }

  private static List<String> items(Map<String, String> values, String name) {
    String list = values.getOrDefault(name, "").replaceAll("\\s", "").toUpperCase(Locale.ROOT);
    return List.of(list.split(",", -1));
  }

  private static GivenSettings readFile(Path file) {
    try {
      return SettingsFile.parse(file);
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
      throw unreadable(
          Files.isDirectory(file)
              ? file + " is a directory, expected a settings file. For a data directory use --data."
              : file + " cannot be read: " + e.getMessage());
    }
  }

  private static CommandException unreadable(String message) {
    return CommandException.unreachable(withCode(StartupError.UNREADABLE_SETTINGS_FILE, message));
  }

  public static String withCode(StartupError error, String message) {
    return "[" + error.code() + "] " + message;
  }
}
