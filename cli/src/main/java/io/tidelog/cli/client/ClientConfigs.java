package io.tidelog.cli.client;

import static io.tidelog.cli.client.ClientKeys.KCAT_SERVERS;
import static io.tidelog.cli.client.ClientKeys.SERVERS;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The client configs from one place, and the warnings about them. No message has a value.
 *
 * @param origin the file, profile or option, for a message
 * @param written the keys and values as the user wrote them
 * @param unnamed the keys that no message quotes, because they may be a part of a secret
 * @param repeated the keys that have several different values
 */
@NullMarked
public record ClientConfigs(
    String origin, Map<String, String> written, Set<String> unnamed, Set<String> repeated) {
  private static final int MAX_NAMED = 50;

  /** Those of {@code --client}. */
  public static ClientConfigs ofOptions(Map<String, String> options) {
    return new ClientConfigs("--client", options, Set.of(), Set.of());
  }

  /** The configs, with kcat's address under Kafka's key. kcat has a default port. */
  public Map<String, String> values() {
    Map<String, String> values = new HashMap<>(written);
    String kcats = values.containsKey(SERVERS) ? "" : values.getOrDefault(KCAT_SERVERS, "");
    if (!kcats.isBlank()) {
      values.remove(KCAT_SERVERS);
      values.put(
          SERVERS,
          Stream.of(kcats.strip().split("[,\\s]+"))
              .map(address -> address.matches(".*:\\d+") ? address : address + ":9092")
              .collect(Collectors.joining(",")));
    }
    return values;
  }

  private Map<String, String> unread() {
    Map<String, String> unread = new TreeMap<>(values());
    unread.entrySet().removeIf(one -> ClientKeys.isRead(one.getKey(), one.getValue()));
    return unread;
  }

  /** Whether a plugin is loaded, which may have keys of its own. */
  public boolean namesPlugin() {
    return written.entrySet().stream()
        .anyMatch(one -> ClientKeys.namesPlugin(one.getKey(), one.getValue()));
  }

  /**
   * At most one line for each kind of mistake.
   *
   * @param hasPlugin if so, only the keys that resemble a known config are reported
   */
  public List<String> warnings(boolean hasPlugin) {
    List<String> names = new ArrayList<>();
    int others = 0;
    for (Map.Entry<String, String> one : unread().entrySet()) {
      String key = one.getKey();
      Optional<String> meant = ClientKeys.meant(key, one.getValue());
      if (hasPlugin && meant.isEmpty()) {
        continue;
      } else if (unnamed.contains(key) || names.size() == MAX_NAMED) {
        others++;
      } else {
        names.add(key + meant.map(config -> " (did you mean " + config + "?)").orElse(""));
      }
    }
    if (others > 0) {
      names.add("%,d %sline(s)".formatted(others, names.isEmpty() ? "" : "more "));
    }
    List<String> warnings = new ArrayList<>();
    if (!names.isEmpty()) {
      warnings.add(
          "%s has configs that neither Tidelog nor Kafka's Java client reads: %s"
              .formatted(origin, String.join(", ", names)));
    }
    Set<String> twice = new TreeSet<>(repeated);
    twice.removeIf(key -> !ClientKeys.isRead(key, "") && !key.equals(KCAT_SERVERS));
    if (!twice.isEmpty()) {
      warnings.add(
          "%s sets %s more than once; the last value applies"
              .formatted(origin, String.join(", ", twice)));
    }
    return warnings;
  }

  /**
   * Names a key that nothing reads, and that seems to hold another address than the one in use.
   * Empty if any such key holds the one in use, as {@code listeners} in a broker's own file does.
   *
   * @param config the proper key of that address. If it is there too, the user has chosen.
   */
  Optional<String> strayAddress(String config, String used) {
    Map<String, String> addresses = unread();
    addresses
        .entrySet()
        .removeIf(one ->
            one.getValue().isBlank()
                || !ClientKeys.meant(one.getKey(), one.getValue()).equals(Optional.of(config)));
    if (values().containsKey(config)
        || addresses.values().stream().anyMatch(one -> ClientKeys.overlap(one, used))) {
      return Optional.empty();
    }
    return addresses.keySet().stream()
        .map(key -> (unnamed.contains(key) ? "a line" : key) + " in " + origin)
        .findFirst();
  }
}
