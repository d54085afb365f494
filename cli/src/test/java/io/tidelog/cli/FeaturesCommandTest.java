package io.tidelog.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FeaturesCommandTest {
  private static CommandRun features(Broker broker, String options) {
    return CommandRun.of(("cluster features -b 127.0.0.1:" + broker.port() + options).split(" "));
  }

  @Test
  void share_groups_are_on_in_a_new_directory_and_can_be_turned_off_and_on(@TempDir Path data)
      throws Exception {
    try (Broker broker = Broker.start(BrokerSettings.embedded(data))) {
      assertThat(features(broker, "").out()).contains("name=share.version level=2 maxLevel=2");

      features(broker, " --disable share-groups");
      assertThat(features(broker, "").out()).contains("name=share.version level=0 maxLevel=2");
      assertThat(broker.internals().groups().shareServices().isEnabled()).isFalse();

      features(broker, " --enable share-groups");
      assertThat(broker.internals().groups().shareServices().isEnabled()).isTrue();
      assertThat(features(broker, " --enable queues").err()).contains("share-groups");
    }
  }
}
