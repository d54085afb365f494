package io.tidelog.quota;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.config.Limits;
import io.tidelog.config.ServerSettings;
import io.tidelog.net.Account;
import io.tidelog.net.ConnectionGate;
import io.tidelog.net.ConnectionGate.Verdict;
import io.tidelog.protocol.Peer;
import io.tidelog.quota.ConnectionQuotas.Kind;
import io.tidelog.storage.runtime.Platform;
import io.tidelog.testkit.SimClock;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.junit.jupiter.api.Test;

class ConnectionQuotasTest {
  private static final Outcome ADMITTED = new Outcome(true, 0);
  private static final Outcome REJECTED = new Outcome(false, 0);
  private static final Peer FIRST = peer("127.0.0.1");
  private static final Peer SECOND = peer("127.0.0.2");

  private final SimClock clock = new SimClock();
  private final ServerSettings settings = new ServerSettings(Map.of("quota.window.num", "2"));
  private final ConnectionQuotas quotas =
      new ConnectionQuotas(settings, Limits.of(settings, Platform.SYSTEM), clock);
  private final ConnectionGate outside = quotas.gate("OUTSIDE", Kind.BROKER);
  private final ConnectionGate other = quotas.gate("OTHER", Kind.BROKER);
  private final ConnectionGate interBroker = quotas.gate("PLAINTEXT", Kind.BROKER);

  @Test
  void an_address_is_limited_over_all_listeners_including_connections_from_before_the_limit() {
    Account early = outside.admit(FIRST).account();
    quotas.updateLimits(Map.of("max.connections.per.ip", "2"));
    assertThat(judge(other, FIRST)).isEqualTo(ADMITTED);
    assertThat(judge(interBroker, FIRST)).isEqualTo(REJECTED);
    assertThat(judge(outside, SECOND)).isEqualTo(ADMITTED);
    early.close();
    assertThat(judge(interBroker, FIRST)).isEqualTo(ADMITTED);
  }

  @Test
  void a_limit_of_zero_makes_a_deny_list_or_an_allow_list() {
    quotas.updateLimits(Map.of("max.connections.per.ip.overrides", "127.0.0.1:0, [::1]:0"));
    assertThat(judge(outside, FIRST)).isEqualTo(REJECTED);
    assertThat(judge(outside, peer("::1"))).isEqualTo(REJECTED);
    assertThat(judge(outside, SECOND)).isEqualTo(ADMITTED);

    quotas.updateLimits(
        Map.of("max.connections.per.ip", "0", "max.connections.per.ip.overrides", "127.0.0.1:9"));
    assertThat(judge(outside, FIRST)).isEqualTo(ADMITTED);
    assertThat(judge(outside, SECOND)).isEqualTo(REJECTED);
  }

  @Test
  void max_connections_covers_all_listeners_but_the_inter_broker_one() {
    quotas.updateLimits(Map.of("max.connections", "2", "listener.name.other.max.connections", "1"));
    Account first = other.admit(FIRST).account();
    first.loggedIn(KafkaPrincipal.ANONYMOUS);
    assertThat(other.hasSlot()).isFalse();
    assertThat(outside.hasSlot()).isTrue();
    outside.admit(FIRST).account().loggedIn(KafkaPrincipal.ANONYMOUS);
    assertThat(outside.hasSlot()).isFalse();
    assertThat(interBroker.hasSlot()).isTrue();

    AtomicInteger wakeUps = new AtomicInteger();
    outside.whenSlotFrees(wakeUps::incrementAndGet);
    first.close();
    assertThat(wakeUps).hasValue(1);
    assertThat(outside.hasSlot()).isTrue();
  }

  @Test
  void a_listener_over_its_rate_pauses_for_one_window_at_most() {
    quotas.updateLimits(Map.of("listener.name.outside.max.connection.creation.rate", "2"));
    for (int burst = 0; burst < 4; burst++) {
      assertThat(judge(outside, FIRST)).isEqualTo(ADMITTED);
    }
    assertThat(judge(outside, FIRST)).isEqualTo(new Outcome(true, 500));
    assertThat(judge(outside, FIRST)).isEqualTo(new Outcome(true, 1_000));
    assertThat(judge(outside, FIRST)).isEqualTo(new Outcome(true, 1_000));
    assertThat(judge(other, FIRST)).isEqualTo(ADMITTED);
  }

  @Test
  void listeners_share_the_rate_of_the_broker() {
    quotas.updateLimits(Map.of("max.connection.creation.rate", "1"));
    assertThat(judge(outside, FIRST)).isEqualTo(ADMITTED);
    assertThat(judge(outside, FIRST)).isEqualTo(ADMITTED);
    assertThat(judge(other, FIRST)).isEqualTo(new Outcome(true, 1_000));
    assertThat(judge(interBroker, FIRST)).isEqualTo(ADMITTED);
  }

  @Test
  void a_rate_of_zero_still_accepts_one_connection_per_window() {
    quotas.updateLimits(Map.of("max.connection.creation.rate", "0"));
    assertThat(judge(outside, FIRST)).isEqualTo(new Outcome(true, 1_000));
  }

  @Test
  void an_address_over_its_rate_is_rejected_after_a_delay_and_the_attempt_is_not_counted() {
    quotas.updateAddressRates(
        QuotaImages.of("connection_creation_rate", Map.of("ip=*", 1.0, "ip=127.0.0.2", 100.0)));
    assertThat(judge(outside, FIRST)).isEqualTo(ADMITTED);
    assertThat(judge(other, FIRST)).isEqualTo(ADMITTED);
    clock.advanceMs(300);
    for (int attempt = 0; attempt < 5; attempt++) {
      assertThat(judge(outside, FIRST)).isEqualTo(new Outcome(false, 700));
      assertThat(judge(outside, SECOND)).isEqualTo(ADMITTED);
    }
    clock.advanceMs(700);
    assertThat(judge(outside, FIRST)).isEqualTo(ADMITTED);
  }

  @Test
  void an_invalid_stored_limit_does_not_disable_the_others() {
    quotas.updateLimits(
        Map.of(
            "max.connections", "many",
            "max.connections.per.ip.overrides", "nonsense,[::zz]:0,127.0.0.2:0"));
    assertThat(outside.hasSlot()).isTrue();
    assertThat(judge(outside, FIRST)).isEqualTo(ADMITTED);
    assertThat(judge(outside, SECOND)).isEqualTo(REJECTED);
  }

  @Test
  void every_kind_of_listener_has_the_address_rules_and_its_own_counts() {
    quotas.updateLimits(
        Map.of(
            "max.connections", "1",
            "max.connections.per.ip", "2",
            "max.connections.per.ip.overrides", "127.0.0.2:0"));
    outside.admit(FIRST).account().loggedIn(KafkaPrincipal.ANONYMOUS);
    for (Kind kind : List.of(Kind.CONTROLLER, Kind.HTTP)) {
      ConnectionGate gate = quotas.gate(kind.name(), kind);
      assertThat(gate.hasSlot()).isTrue();
      assertThat(judge(gate, SECOND)).isEqualTo(REJECTED);
      gate.admit(FIRST).account().loggedIn(KafkaPrincipal.ANONYMOUS);
      assertThat(gate.hasSlot()).isEqualTo(kind == Kind.HTTP);
    }
  }

  private record Outcome(boolean isAdmitted, long delayMs) {}

  private static Outcome judge(ConnectionGate gate, Peer peer) {
    Verdict verdict = gate.admit(peer);
    return new Outcome(verdict.isAdmitted(), verdict.delayMs());
  }

  private static Peer peer(String address) {
    InetSocketAddress socket = new InetSocketAddress(address, 50_000);
    return new Peer("id", socket, socket, "OUTSIDE");
  }
}
