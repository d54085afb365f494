package io.tidelog.console.backend;

import java.util.Locale;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigType;

/**
 * A config as DescribeConfigs reports it.
 *
 * @param value null if there is none, or if it is sensitive
 * @param source topic, broker, cluster, startup or default
 * @param documentation plain text; null if there is none
 */
public record Config(
    String name,
    String value,
    String source,
    String type,
    boolean sensitive,
    String documentation) {

  static Config of(DescribeConfigsResourceResult config) {
    return new Config(
        config.name(),
        config.value(),
        switch (ConfigSource.forId(config.configSource())) {
          case TOPIC_CONFIG -> "topic";
          case DYNAMIC_BROKER_CONFIG -> "broker";
          case DYNAMIC_DEFAULT_BROKER_CONFIG -> "cluster";
          case STATIC_BROKER_CONFIG -> "startup";
          default -> "default";
        },
        ConfigType.forId(config.configType()).name().toLowerCase(Locale.ROOT),
        config.isSensitive(),
        plainText(config.documentation()));
  }

  /** Kafka documents its configs in HTML. */
  private static String plainText(String html) {
    return html == null
        ? null
        : html.replaceAll("</?(p|br|li|ul|ol)\\b[^>]*>", " ")
            .replaceAll("</?(a|b|i|em|code|strong|pre|tt)\\b[^>]*>", "")
            .replace("&lt;", "<")
            .replace("&gt;", ">")
            .replace("&quot;", "\"")
            .replace("&amp;", "&")
            .replaceAll("\\s+", " ")
            .strip();
  }
}
