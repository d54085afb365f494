package io.tidelog.cluster.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.cluster.net.PortProbe.Port;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.metadata.BrokerRegistration;
import org.junit.jupiter.api.Test;

class FailureDetectorTest {
  private static final int STANDBY = -1;

  private final List<Long> deaths = new ArrayList<>();
  private long nowMs;
  private int probes;
  private int controllerEpoch = 1;
  private BrokerRegistration broker = registration(10);
  private CompletableFuture<Port> port = CompletableFuture.completedFuture(Port.OPEN);
  private final FailureDetector detector =
      new FailureDetector(
          () -> nowMs,
          9000,
          registration -> {
            probes++;
            return port;
          },
          dead -> deaths.add(nowMs));

  private static BrokerRegistration registration(long epoch) {
    return new BrokerRegistration.Builder()
        .setId(1)
        .setEpoch(epoch)
        .setIncarnationId(Uuid.ONE_UUID)
        .setFenced(false)
        .build();
  }

  private void pass(long millis) {
    for (long end = nowMs + millis; nowMs < end; ) {
      nowMs += 100;
      detector.check(Map.of(1, broker), controllerEpoch);
    }
  }

  @Test
  void a_check_names_the_moment_at_which_a_heartbeat_becomes_overdue() {
    beat(3, 500);
    detector.heard(1, broker.epoch());
    port = CompletableFuture.completedFuture(Port.REFUSED);
    long heardMs = nowMs;

    nowMs += detector.check(Map.of(1, broker), controllerEpoch);
    detector.check(Map.of(1, broker), controllerEpoch);

    assertThat(deaths).containsExactly(heardMs + 1001);
  }

  private void beat(int times, long intervalMs) {
    for (int i = 0; i < times; i++) {
      pass(intervalMs);
      detector.heard(1, broker.epoch());
    }
  }

  private void closePort() {
    port = CompletableFuture.completedFuture(Port.REFUSED);
  }

  @Test
  void a_broker_without_heartbeat_and_port_is_reported_once_after_a_second() {
    beat(10, 500);
    closePort();
    pass(20_000);

    assertThat(deaths).containsExactly(5000L + 1100);
  }

  @Test
  void a_paused_broker_is_left_to_the_session_timeout() {
    beat(10, 500);
    pass(60_000);

    assertThat(deaths).isEmpty();
    assertThat(probes).isBetween(2, 25);
  }

  @Test
  void a_silent_host_is_left_to_the_session_timeout_also_by_a_new_active_controller() {
    beat(10, 500);
    port = CompletableFuture.completedFuture(Port.UNKNOWN);
    pass(4000);
    controllerEpoch = 2;
    pass(20_000);

    assertThat(deaths).isEmpty();
  }

  @Test
  void a_kafka_broker_is_not_probed_while_its_heartbeats_arrive() {
    beat(3, 2000);
    probes = 0;
    closePort();
    beat(20, 2000);

    assertThat(probes).isZero();
    assertThat(deaths).isEmpty();
  }

  @Test
  void a_port_that_never_accepted_a_connection_proves_nothing() {
    closePort();
    beat(10, 500);
    pass(5000);

    assertThat(deaths).isEmpty();
  }

  @Test
  void a_new_incarnation_must_open_its_port_again() {
    beat(10, 500);
    broker = registration(11);
    closePort();
    beat(2, 500);
    pass(5000);

    assertThat(deaths).isEmpty();
  }

  @Test
  void a_heartbeat_during_the_probe_cancels_it() {
    beat(10, 500);
    port = new CompletableFuture<>();
    pass(1500);
    detector.heard(1, broker.epoch());
    pass(2500);
    port.complete(Port.REFUSED);

    assertThat(deaths).isEmpty();
  }

  @Test
  void a_standby_reports_nothing_until_it_takes_over_and_then_at_once() {
    controllerEpoch = STANDBY;
    pass(1000);
    closePort();
    pass(5000);
    controllerEpoch = 2;
    pass(1000);

    assertThat(deaths).containsExactly(6100L);
  }

  @Test
  void a_restart_on_the_same_directories_makes_a_closed_port_count() {
    closePort();
    pass(3000);
    detector.restarted(1, broker.epoch());
    pass(1000);

    assertThat(deaths).containsExactly(3100L);
  }
}
