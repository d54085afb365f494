package io.tidelog.cli.client;

import io.tidelog.schemas.source.Registry;
import io.tidelog.storage.text.Suggestion;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.jspecify.annotations.NullMarked;

/** Knows which client configs a command reads, and what another key was probably meant to be. */
@NullMarked
final class ClientKeys {
  static final String SERVERS = "bootstrap.servers";
  static final String KCAT_SERVERS = "metadata.broker.list";

  private static final String JAAS = "sasl.jaas.config";

  /** The Java client's keys for those of kcat and librdkafka. */
  private static final Map<String, String> FOR_LIBRDKAFKA =
      Map.of(
          "sasl.mechanisms", "sasl.mechanism",
          "sasl.username", JAAS,
          "sasl.password", JAAS,
          "ssl.ca.location", "ssl.truststore.location",
          "ssl.certificate.location", "ssl.keystore.location",
          "ssl.key.location", "ssl.keystore.location");

  private static final Pattern PLUGIN_KEY =
      Pattern.compile(
          ".*\\.class(es)?|metric\\.reporters|security\\.providers|sasl\\.jaas\\.config");
  private static final Pattern KAFKAS_CLASS =
      Pattern.compile("(?s)|(org\\.apache\\.kafka|com\\.sun\\.security)\\..*");

  /** It matches the letters of a key. A bare "host" or "url" is any other server's. */
  private static final Pattern ADDRESS_KEY =
      Pattern.compile(
          ".*((bootstrap|broker)s?|(bootstrap|brokers?|kafka)(servers?|list|urls?|hosts?|address(es)?))");

  private static final Pattern NO_ADDRESS =
      Pattern.compile("(?i)true|false|\\d+|(amqp|http|mqtt|redis|tcp)s?://.*");
  private static final Pattern KAFKAS_PORT = Pattern.compile("(?s).*:\\d?9092(,.*)?\"?");

  private ClientKeys() {}

  /** Loaded only for a key that the admin client lacks, or for a hint. */
  private static final class All {
    static final Set<String> NAMES = new HashSet<>(AdminClientConfig.configNames());

    static {
      NAMES.addAll(ProducerConfig.configNames());
      NAMES.addAll(ConsumerConfig.configNames());
      NAMES.addAll(Registry.settingNames());
    }
  }

  /** Whether one of Kafka's clients or the registry's client has this config. */
  static boolean isRead(String key, String value) {
    return AdminClientConfig.configNames().contains(key)
        || All.NAMES.contains(key)
        || key.startsWith("config.providers")
        || Registry.isLoginSource(key, value);
  }

  /** Whether the config loads a class that is not Kafka's, which may read any key. */
  static boolean namesPlugin(String key, String value) {
    return PLUGIN_KEY.matcher(key).matches()
        && isRead(key, value)
        && !KAFKAS_CLASS.matcher(value.strip()).matches();
  }

  /** The config that a key resembles which nothing reads. */
  static Optional<String> meant(String key, String value) {
    String dotted = key.toLowerCase(Locale.ROOT).replaceAll("[_-]", ".");
    String plain =
        dotted.replaceFirst("^(.*kafka\\.)?((admin|producer|consumer)\\.)?(properties\\.)?", "");
    return Optional.ofNullable(FOR_LIBRDKAFKA.get(key))
        .or(() -> Optional.of(plain).filter(All.NAMES::contains))
        .or(() -> Suggestion.closest(plain, All.NAMES))
        .or(() -> Optional.of(SERVERS).filter(unused -> seemsAddress(key, value.strip())))
        .or(() -> Optional.of(Registry.URL).filter(unused -> plain.endsWith("registry.url")));
  }

  private static boolean seemsAddress(String key, String value) {
    String letters = key.toLowerCase(Locale.ROOT).replaceAll("[^a-z]", "");
    return Suggestion.closest(key, List.of(KCAT_SERVERS)).isPresent()
        || (ADDRESS_KEY.matcher(letters).matches() && !NO_ADDRESS.matcher(value).matches())
        || KAFKAS_PORT.matcher(value).matches();
  }

  /** Whether two lists of addresses have one in common, and so belong to one cluster. */
  static boolean overlap(String some, String others) {
    return addressesIn(some).anyMatch(one -> addressesIn(others).anyMatch(one::equals));
  }

  private static Stream<String> addressesIn(String list) {
    return Stream.of(list.split(","))
        .map(one -> one.strip().replaceFirst("^\\w+://", ""))
        .map(one -> one.replaceFirst("^(localhost|0\\.0\\.0\\.0|):", "127.0.0.1:"));
  }
}
