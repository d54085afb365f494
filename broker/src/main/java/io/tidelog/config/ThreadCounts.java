package io.tidelog.config;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.common.config.ConfigException;
import org.jspecify.annotations.NullMarked;

/** Kafka's settings for numbers of threads, and the rule for changing them at runtime. */
@NullMarked
public final class ThreadCounts {
  public static final String NETWORK = "num.network.threads";
  public static final String IO = "num.io.threads";
  public static final String BACKGROUND = "background.threads";
  public static final String RECOVERY = "num.recovery.threads.per.data.dir";
  public static final String MOVES = "num.replica.alter.log.dirs.threads";

  private static final String LISTENER_PREFIX = "listener.name.";

  /** The dynamic ones, except that of the listeners. */
  private static final List<String> OF_NODE =
      List.of(
          IO,
          BACKGROUND,
          RECOVERY,
          CleanerConfigs.THREADS,
          "num.replica.fetchers",
          "remote.log.reader.threads",
          "remote.log.manager.copier.thread.pool.size",
          "remote.log.manager.expiration.thread.pool.size",
          "remote.log.manager.follower.thread.pool.size");

  private ThreadCounts() {}

  /** The number of event loops of a listener. */
  public static int loopsOf(String listener, ServerSettings settings) {
    return settings.isControllerListener(listener)
        ? 1
        : settings.integer(loopsSetting(listener, settings));
  }

  /** The number of event loops of each listener that is not a controller's. */
  static Map<String, Integer> loopsByListener(ServerSettings settings) {
    Map<String, Integer> loops = new HashMap<>();
    for (String listener : brokerListeners(settings)) {
      loops.put(listener, loopsOf(listener, settings));
    }
    return loops;
  }

  /** The names that would set the number of event loops for one of this node's listeners. */
  public static List<String> overridesIn(ServerSettings settings) {
    List<String> names = new ArrayList<>();
    for (String listener : brokerListeners(settings)) {
      names.add(overrideFor(listener));
    }
    return names;
  }

  private static String overrideFor(String listener) {
    return LISTENER_PREFIX + listener.toLowerCase(Locale.ROOT) + "." + NETWORK;
  }

  private static String loopsSetting(String listener, ServerSettings settings) {
    String override = overrideFor(listener);
    return settings.explicit().containsKey(override) ? override : NETWORK;
  }

  /** The row of {@link BrokerConfigDef} that defines this name, if there is one. */
  static String withoutListener(String name) {
    return name.startsWith(LISTENER_PREFIX) && name.endsWith("." + NETWORK) ? NETWORK : name;
  }

  /** The names of the listeners that are not a controller's. */
  private static List<String> brokerListeners(ServerSettings settings) {
    List<String> names = new ArrayList<>();
    for (String listener : settings.text("listeners").split(",", -1)) {
      String name = listener.substring(0, Math.max(0, listener.indexOf(':'))).trim();
      if (!name.isEmpty() && !settings.isControllerListener(name)) {
        names.add(name);
      }
    }
    return names;
  }

  /**
   * As in Kafka, one change may at most double or halve a number of threads. More event loops also
   * need file descriptors.
   *
   * @throws ConfigException if it goes further
   */
  static void checkChange(
      Map<String, String> before, Map<String, String> after, Descriptors descriptors) {
    for (String name : OF_NODE) {
      checkStep(name, before, name, after);
    }
    ServerSettings old = new ServerSettings(before);
    ServerSettings wanted = new ServerSettings(after);
    // A stored number that the descriptors cannot hold is not in effect, so it limits no step.
    if (descriptors.whyTooFewFor(loopsByListener(old)).isEmpty()) {
      for (String listener : brokerListeners(old)) {
        checkStep(loopsSetting(listener, old), before, loopsSetting(listener, wanted), after);
      }
    }
    Optional<String> shortage = descriptors.whyTooFewFor(loopsByListener(wanted));
    if (shortage.isPresent()
        && Descriptors.sum(loopsByListener(wanted)) > Descriptors.sum(loopsByListener(old))) {
      throw new ConfigException(shortage.get());
    }
  }

  private static void checkStep(
      String oldName, Map<String, String> before, String name, Map<String, String> after) {
    if (Objects.equals(before.get(oldName), after.get(name))) {
      return;
    }
    List<Integer> current = meanings(oldName, before);
    List<Integer> wanted = meanings(name, after);
    int min = Math.max(1, current.stream().mapToInt(count -> count / 2).min().orElseThrow());
    long max = current.stream().mapToLong(count -> count * 2L).max().orElseThrow();
    if (wanted.stream().noneMatch(count -> min <= count && count <= max)) {
      throw new ConfigException(
          "Cannot change %s from %d to %d in one step; expected %d to %d."
              .formatted(name, current.get(0), wanted.get(0), min, max));
    }
  }

  /** A count that is not set stands for our default, and for Kafka's, which scripts assume. */
  private static List<Integer> meanings(String name, Map<String, String> values) {
    String value = values.get(name);
    if (value != null) {
      return List.of(Integer.parseInt(value.trim()));
    }
    String kafkas = TopicConfigs.defaultOf(Objects.requireNonNull(ServerConfigs.keys().get(name)));
    return List.of(Integer.parseInt(BrokerConfigDef.defaultOf(name)), Integer.parseInt(kafkas));
  }
}
