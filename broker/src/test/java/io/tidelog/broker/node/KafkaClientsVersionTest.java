package io.tidelog.broker.node;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.common.utils.internals.AppInfoParser;
import org.junit.jupiter.api.Test;

class KafkaClientsVersionTest {
  @Test
  void the_required_version_is_the_one_that_the_broker_is_built_with() {
    assertThat(KafkaClientsVersion.REQUIRED).isEqualTo(AppInfoParser.getVersion());
  }
}
