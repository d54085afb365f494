package io.tidelog.cli.serve;

import io.tidelog.cli.terminal.CommandException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The options of {@code tidelog serve}.
 *
 * @param data the data directory, or null
 * @param listen host and port, or null
 * @param config the settings file, or null
 * @param set settings by name
 * @param env whether to read settings from the environment
 * @param logLevel the log levels, or null
 * @param logFormat text or json, or null
 * @param console its address, empty for the default one, or null
 * @param metrics the address for metrics alone, or null
 * @param registry the address of the schema registry, empty for the default one, or null
 * @param testApi the address of the test API, empty for the default one, or null
 */
public record ServeOptions(
    String data,
    String listen,
    String config,
    Map<String, String> set,
    boolean env,
    String logLevel,
    String logFormat,
    String console,
    boolean isConsoleWritable,
    String metrics,
    String registry,
    String testApi,
    boolean isTemporary) {
  private static final String SERVE = "serve";

  /** For {@code --temporary}. */
  ServeOptions withData(Path directory) {
    if (data != null || set.containsKey("log.dirs")) {
      throw CommandException.usage(
          "--temporary uses a new directory and deletes it, so it cannot have --data or --set log.dirs.");
    }
    return new ServeOptions(
        directory.toString(),
        listen,
        config,
        set,
        env,
        logLevel,
        logFormat,
        console,
        isConsoleWritable,
        metrics,
        registry,
        testApi,
        isTemporary);
  }

  /**
   * Reads a command line that needs no parser: {@code serve}, then a file and known options, each
   * once, as {@code --name value}. Picocli takes longer to load than a broker takes to start, so it
   * only gets the other command lines, including all invalid ones.
   *
   * @return what the parser would find, or empty
   */
  public static Optional<ServeOptions> ofPlain(String... args) {
    if (args.length == 0 || !args[0].equals(SERVE)) {
      return Optional.empty();
    }
    Map<String, String> found = new LinkedHashMap<>();
    Map<String, String> set = new LinkedHashMap<>();
    int next = 1;
    while (next < args.length) {
      String argument = args[next++];
      boolean isAccepted;
      if (argument.equals("--env")
          || argument.equals("--temporary")
          || argument.equals("--console-writable")) {
        isAccepted = found.put(argument, "") == null;
      } else if (argument.equals("--console")
          || argument.equals("--registry")
          || argument.equals("--test-api")) {
        boolean hasValue = next < args.length && isPlain(args[next]) && isAddress(args[next]);
        isAccepted = found.put(argument, hasValue ? args[next++] : "") == null;
      } else if (isPlain(argument)) {
        isAccepted = accept("--config", argument, found, set);
      } else {
        isAccepted =
            next < args.length && isPlain(args[next]) && accept(argument, args[next], found, set);
        next++;
      }
      if (!isAccepted) {
        return Optional.empty();
      }
    }
    return Optional.of(
        new ServeOptions(
            found.get("--data"),
            found.get("--listen"),
            found.get("--config"),
            set,
            found.containsKey("--env"),
            found.get("--log-level"),
            found.get("--log-format"),
            found.get("--console"),
            found.containsKey("--console-writable"),
            found.get("--metrics"),
            found.get("--registry"),
            found.get("--test-api"),
            found.containsKey("--temporary")));
  }

  /**
   * Whether the word after an option with an optional address is meant as its value, and not as the
   * settings file.
   */
  static boolean isAddress(String word) {
    return word.matches("[^/]*:[^/]*|.*://.*|[0-9.]+|localhost");
  }

  /** Whether no rule of the parser about quotes, options or files of arguments can apply. */
  private static boolean isPlain(String value) {
    return !value.isEmpty() && "-@".indexOf(value.charAt(0)) < 0 && value.indexOf('"') < 0;
  }

  private static boolean accept(
      String option, String value, Map<String, String> found, Map<String, String> set) {
    switch (option) {
      case "--data", "--listen", "--config", "--log-level", "--log-format", "--metrics":
        return found.put(option, value) == null;
      case "--set", "--override":
        int equals = value.indexOf('=');
        return equals > 0
            && set.put(value.substring(0, equals), value.substring(equals + 1)) == null;
      default:
        return false;
    }
  }
}
