package io.tidelog.cli.client;

import static io.tidelog.cli.client.BrokerOptions.ADDRESS_VARIABLE;
import static io.tidelog.cli.client.BrokerOptions.FILE_VARIABLE;
import static io.tidelog.cli.client.BrokerOptions.PROFILE_VARIABLE;

import io.tidelog.cli.terminal.CommandException;
import io.tidelog.storage.text.Suggestion;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.jspecify.annotations.NullMarked;

/** Reports the configs and variables that have no effect on a command's connections. */
@NullMarked
public final class IgnoredInput {
  private static final String LIKE_ADDRESS = "TIDELOG_(BOOTSTRAP|BROKERS?|SERVERS?)";

  private final Consumer<String> output;
  private final boolean changes;

  /** A command may connect many times. */
  private final Set<String> warned = new HashSet<>();

  private final Set<String> replaced = new HashSet<>();

  /**
   * For one command.
   *
   * @param changes whether it changes something, and so must not go to a doubtful address
   */
  public IgnoredInput(Consumer<String> output, boolean changes) {
    this.output = output;
    this.changes = changes;
  }

  synchronized void warn(String warning) {
    if (warned.add(warning)) {
      output.accept(warning);
    }
  }

  /** For a name that nothing reads, and that seems to hold the address. */
  void strayAddress(String name, String used, String option) {
    if (changes) {
      throw CommandException.usage(
          "nothing was changed: %s seems to name an address, but the command would use %s. Correct the name, or pass %s."
              .formatted(name, used, option));
    }
    warn("using " + used);
  }

  /**
   * The variables that were probably meant to choose the cluster, with their proper names. Not all
   * unknown ones: Kubernetes and users' scripts set variables with the prefix TIDELOG_, too.
   */
  static Map<String, String> misspeltIn(Map<String, String> environment) {
    List<String> known = List.of(ADDRESS_VARIABLE, FILE_VARIABLE, PROFILE_VARIABLE);
    Map<String, String> meant = new TreeMap<>();
    environment.forEach((name, value) ->
        Suggestion.closest(name, known)
            .or(() -> Optional.of(ADDRESS_VARIABLE).filter(any -> name.matches(LIKE_ADDRESS)))
            .filter(proper -> !value.isBlank() && !environment.containsKey(proper))
            .ifPresent(proper -> meant.put(name, proper)));
    return meant;
  }

  /** Names the saved configs of this kind of client that the command has replaced or removed. */
  synchronized void compare(ClientConfigs saved, Map<String, Object> own, Properties used) {
    Set<String> ofClient =
        own.containsKey(ProducerConfig.KEY_SERIALIZER_CLASS_CONFIG)
            ? ProducerConfig.configNames()
            : own.containsKey(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG)
                ? ConsumerConfig.configNames()
                : AdminClientConfig.configNames();
    List<String> names = new ArrayList<>();
    new TreeMap<>(saved.values())
        .forEach((name, value) -> {
          Object actual = used.get(name);
          String text = actual instanceof Class<?> type ? type.getName() : "" + actual;
          if (ofClient.contains(name)
              && !name.equals(ClientKeys.SERVERS)
              && !text.strip().equals(value.strip())
              && replaced.add(name)) {
            names.add(name);
          }
        });
    if (!names.isEmpty()) {
      warn(
          "%s has configs that the command's own settings replace: %s"
              .formatted(saved.origin(), String.join(", ", names)));
    }
  }
}
