package io.tidelog.handler;

import io.tidelog.config.ConfigDescriber;
import io.tidelog.config.DescribedConfig;
import io.tidelog.replica.Topics;
import java.util.List;
import java.util.Map;
import org.apache.kafka.image.ConfigurationsImage;

/** Delegates to {@link ConfigDescriber}. */
final class ConfigRows {
  private final ConfigDescriber describer;

  ConfigRows(Topics topics) {
    this.describer = new ConfigDescriber(topics.configs());
  }

  List<DescribedConfig> ofTopic(ConfigurationsImage image, Map<String, String> own) {
    return describer.topic(image, own);
  }
}
