package io.tidelog.cli.security;

import static io.tidelog.cli.security.ClusterLayout.directoryOf;
import static io.tidelog.cli.security.InitFiles.escaped;

import io.tidelog.cli.terminal.CommandException;
import io.tidelog.config.SettingsFile;
import io.tidelog.storage.text.Escape;
import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * How the operator has changed a node's settings file since {@code init} wrote it. An added node
 * gets the same changes, so that it keeps records as long and as safely as its siblings.
 *
 * @param shared the changes for any node; an empty value stands for a removed setting
 * @param local the changed settings that describe this node, and so cannot be copied
 */
@NullMarked
record SiblingEdits(Path file, Map<String, Optional<String>> shared, Set<String> local) {
  /** {@code init} chooses these for each node. */
  private static final Set<String> ASSIGNED =
      Set.of("node.id", "broker.id", "process.roles", "controller.quorum.bootstrap.servers");

  private static final Set<String> LOCAL =
      Set.of(
          "listeners",
          "advertised.listeners",
          "log.dirs",
          "log.dir",
          "metadata.log.dir",
          "cordoned.log.dirs",
          "broker.rack");

  /** The edits of each node whose file is in this directory, in the order of the node ids. */
  static List<SiblingEdits> readAll(Path directory, ClusterLayout layout) {
    List<SiblingEdits> all = new ArrayList<>();
    for (String host : layout.hosts()) {
      Path file = directory.resolve(directoryOf(host)).resolve(InitFiles.SERVER);
      try {
        String written = layout.server(host, layout.installed(directory, host), false, "");
        all.add(between(parse(written), SettingsFile.read(file), file, host));
      } catch (NoSuchFileException _) {
        // The node is new or removed, or its directory was moved to its host.
      } catch (IOException e) {
        throw CommandException.unreachable(file + " cannot be read: " + e);
      } catch (IllegalArgumentException e) {
        throw CommandException.usage(file + " is invalid: " + e.getMessage());
      }
    }
    return all;
  }

  private static SiblingEdits between(
      Properties written, Map<String, String> now, Path file, String host) {
    Pattern namesHost =
        Pattern.compile(
            "(?i)(?<![\\w.-])(%s|%s)(?![\\w-])"
                .formatted(Pattern.quote(host), Pattern.quote(directoryOf(host))));
    Set<String> names = new TreeSet<>(now.keySet());
    names.addAll(written.stringPropertyNames());
    names.removeAll(ASSIGNED);
    SiblingEdits edits = new SiblingEdits(file, new TreeMap<>(), new TreeSet<>());
    for (String name : names) {
      Optional<String> value = Optional.ofNullable(now.get(name));
      if (value.equals(Optional.ofNullable(written.getProperty(name)))) {
        continue;
      }
      if (LOCAL.contains(name) || value.filter(namesHost.asPredicate()).isPresent()) {
        edits.local.add(name);
      } else {
        edits.shared.put(name, value);
      }
    }
    return edits;
  }

  private static Properties parse(String text) {
    Properties settings = new Properties();
    try {
      settings.load(new StringReader(text));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return settings;
  }

  /** A new node's settings with these edits. {@code init} writes each setting on one line. */
  String applyTo(String written) {
    StringBuilder text = new StringBuilder();
    written
        .lines()
        .filter(line -> !shared.containsKey(line.split("=", 2)[0]))
        .forEach(line -> text.append(line).append('\n'));
    if (shared.values().stream().anyMatch(Optional::isPresent)) {
      text.append("\n# As in the file of ")
          .append(file.getName(file.getNameCount() - 2))
          .append(".\n");
    }
    shared.forEach((name, value) ->
        value.ifPresent(set ->
            text.append(escaped(name).replaceAll("[ =:#!]", "\\\\$0"))
                .append(set.startsWith(" ") ? "=\\" : "=")
                .append(escaped(set))
                .append('\n')));
    return text.toString();
  }

  /** What the operator has to know about the edits that an added node gets from the first one. */
  static List<String> notes(List<SiblingEdits> siblings) {
    if (siblings.isEmpty()) {
      return List.of(
          "No other node's server.properties is here, so the new file has the defaults. Before you start the node, copy your changes from a running node's file, above all log.retention.* and tidelog.durability.");
    }
    SiblingEdits first = siblings.getFirst();
    Set<String> differing = new TreeSet<>();
    for (SiblingEdits other : siblings) {
      Set<String> names = new TreeSet<>(first.shared.keySet());
      names.addAll(other.shared.keySet());
      names.removeIf(name -> Objects.equals(first.shared.get(name), other.shared.get(name)));
      differing.addAll(names);
    }
    List<String> notes = new ArrayList<>();
    first.note(notes, "Copied your changes in %s: %s.", first.shared.keySet());
    first.note(notes, "Not copied from %s, because they describe that node: %s.", first.local);
    first.note(notes, "The other nodes' files differ from %s, so check: %s.", differing);
    return List.copyOf(notes);
  }

  /** Names no value, because it may be a password. */
  private void note(List<String> notes, String sentence, Set<String> names) {
    if (!names.isEmpty()) {
      notes.add(sentence.formatted(file, Escape.of(String.join(", ", names))));
    }
  }
}
