package io.tidelog.cli.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.cli.terminal.CommandException;
import io.tidelog.disk.NioDisk;
import io.tidelog.disk.OperatingSystem;
import io.tidelog.storage.text.Suggestion;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A user's profiles: one client properties file each, which only that user can read. */
public final class Profiles {
  /** Replaces the directory that the environment gives. */
  public static final String DIRECTORY_PROPERTY = "tidelog.profiles.dir";

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,63}");
  private static final String SUFFIX = ".properties";

  private final Path directory;

  private Profiles(Path directory) {
    this.directory = directory;
  }

  /** The profiles in the configuration directory that these environment variables name. */
  public static Profiles of(Map<String, String> environment) {
    String given = System.getProperty(DIRECTORY_PROPERTY);
    if (given != null) {
      return new Profiles(Path.of(given));
    }
    Path parent =
        OperatingSystem.configDirectory(environment)
            .orElseThrow(() ->
                CommandException.usage(
                    "profiles need the variable HOME or XDG_CONFIG_HOME, or APPDATA on Windows"));
    return new Profiles(parent.resolve("tidelog").resolve("profiles"));
  }

  /** The file of a profile, which need not exist. */
  public Path file(String name) {
    if (!NAME.matcher(name).matches()) {
      throw CommandException.usage(
          "the profile name \"%s\" is invalid, expected up to 64 letters, digits, dots, dashes and underscores"
              .formatted(name));
    }
    if (new NioDisk().isReserved(name)) {
      throw CommandException.usage("Windows reserves the name %s for a device".formatted(name));
    }
    return directory.resolve(name + SUFFIX);
  }

  /** The names, sorted. */
  public List<String> names() {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.endsWith(SUFFIX))
          .map(name -> name.substring(0, name.length() - SUFFIX.length()))
          .filter(name -> NAME.matcher(name).matches())
          .sorted()
          .toList();
    } catch (IOException e) {
      throw failure(directory, "read", e);
    }
  }

  /** The client configs of a profile that exists. */
  public Map<String, String> read(String name) {
    return open(name).values();
  }

  ClientConfigs open(String name) {
    Path file = existing(name);
    try {
      Optional<String> repair = OperatingSystem.howToMakePrivate(file);
      if (repair.isPresent()) {
        throw CommandException.usage(
            "other users have access to the profile %s; run `%s`".formatted(name, repair.get()));
      }
    } catch (IOException e) {
      throw failure(file, "read", e);
    }
    return ClientPropertiesFile.read(file);
  }

  /** Creates or replaces a profile. The file is private from its creation, and appears whole. */
  public void write(String name, Map<String, String> configs) {
    Path file = file(name);
    try {
      Properties properties = new Properties();
      properties.putAll(configs);
      StringWriter text = new StringWriter();
      properties.store(text, null);
      OperatingSystem.createPrivateDirectory(directory);
      // The first line is the date.
      String sorted =
          text.toString()
              .lines()
              .skip(1)
              .sorted()
              .map(line -> line + "\n")
              .collect(Collectors.joining());
      OperatingSystem.writePrivate(file, sorted.getBytes(UTF_8));
    } catch (IOException e) {
      throw failure(file, "written", e);
    }
  }

  /** Deletes a profile that exists. */
  public void delete(String name) {
    try {
      Files.delete(existing(name));
    } catch (IOException e) {
      throw failure(file(name), "deleted", e);
    }
  }

  private Path existing(String name) {
    if (Files.notExists(file(name))) {
      String hint = Suggestion.hint(name, names());
      throw CommandException.usage(
          "the profile %s does not exist%s"
              .formatted(name, hint.isEmpty() ? "; see `tidelog profiles list`" : hint));
    }
    return file(name);
  }

  private static CommandException failure(Path path, String verb, IOException e) {
    return CommandException.unreachable("%s cannot be %s: %s".formatted(path, verb, e));
  }
}
