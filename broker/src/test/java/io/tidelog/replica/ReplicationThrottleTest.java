package io.tidelog.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.config.ConfigLookup;
import io.tidelog.testkit.SimClock;
import java.util.Map;
import org.apache.kafka.image.ConfigurationImage;
import org.apache.kafka.image.ConfigurationsImage;
import org.junit.jupiter.api.Test;

class ReplicationThrottleTest {
  @Test
  void a_rate_earns_no_credit_before_its_first_bytes() {
    SimClock clock = new SimClock();
    ConfigLookup lookup = new ConfigLookup(Map.of(), 1);
    ConfigurationImage rate =
        new ConfigurationImage(
            lookup.thisBroker(), Map.of("leader.replication.throttled.rate", "1000"));
    ReplicationThrottle throttle = new ReplicationThrottle("leader", 1, clock::millis);
    throttle.follow(lookup, new ConfigurationsImage(Map.of(lookup.thisBroker(), rate)));
    clock.advanceMs(60_000);

    throttle.record(1000);

    assertThat(throttle.isExceeded()).isTrue();
    clock.advanceMs(1000);
    assertThat(throttle.isExceeded()).isFalse();
  }
}
