package io.tidelog.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.protocol.Peer;
import io.tidelog.storage.limit.Limit;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.junit.jupiter.api.Test;

/** Which connection a node closes when connections, or their heap, run short. */
class ConnectionBudgetTest {
  private static final int MAX_CONNECTIONS = 32;
  private static final int MAX_BYTES = 1_000_000;

  private final List<String> log = new ArrayList<>();
  private long nowNanos;
  private final Limit connections = limit("max.connections", MAX_CONNECTIONS);
  private final Limit memory = limit("memory", MAX_BYTES);
  private final Limit loginMemory = limit("login.memory", MAX_BYTES);
  private final ConnectionBudget budget =
      new ConnectionBudget(connections, memory, loginMemory, () -> nowNanos);
  private final List<Account> evicted = new ArrayList<>();

  @Test
  void the_client_that_holds_most_loses_a_connection_and_not_a_slower_or_newer_one() {
    Account slow = loggedIn("consumer");
    slow.holds(200_000);
    slow.waitsForClient();
    stall();
    Account small = loggedIn("greedy");
    Account large = loggedIn("greedy");
    small.holds(300_000);
    large.holds(400_000);

    assertThat(loggedIn("newcomer").holds(450_000)).isTrue();

    assertThat(evicted).containsExactly(large);
    assertThat(log).singleElement().asString().contains("memory (1000000)", "User:greedy");
  }

  @Test
  void of_one_clients_connections_the_longest_stalled_goes_before_the_largest() {
    Account stalled = loggedIn("app");
    stalled.holds(200_000);
    stalled.waitsForClient();
    stall();

    assertThat(loggedIn("app").holds(900_000)).isTrue();

    assertThat(evicted).containsExactly(stalled);
  }

  @Test
  void one_response_may_exceed_the_limit_until_its_client_stalls() {
    Account reader = loggedIn("admin");
    reader.waitsForClient();
    assertThat(reader.holds(3 * MAX_BYTES)).isTrue();
    assertThat(loggedIn("other").holds(10_000)).isTrue();
    assertThat(evicted).isEmpty();

    stall();
    assertThat(loggedIn("other").holds(10_000)).isTrue();

    assertThat(evicted).containsExactly(reader);
  }

  @Test
  void unfinished_logins_take_no_heap_from_connections_that_have_logged_in() {
    loggedIn("app").holds(MAX_BYTES);
    Account honest = open("10.0.0.1");
    honest.holds(100_000);
    for (int i = 0; i < 20; i++) {
      open("10.0.0.2").holds(100_000);
    }

    assertThat(evicted).hasSize(12).allMatch(each -> each.peer().toString().startsWith("10.0.0.2"));
    assertThat(loginMemory.used()).isLessThanOrEqualTo(MAX_BYTES);
  }

  @Test
  void in_a_burst_of_logins_the_newest_go_so_that_the_others_can_finish() {
    List<Account> burst = new ArrayList<>();
    for (int i = 0; i < 12; i++) {
      burst.add(open("10.0.0." + i));
      burst.get(i).holds(100_000);
    }

    assertThat(evicted).isEqualTo(burst.subList(9, 12));
  }

  @Test
  void a_stalled_login_makes_room_for_a_new_connection() {
    Account silent = open("10.0.0.2");
    while (connections.used() < MAX_CONNECTIONS) {
      loggedIn("app").waitsForClient();
    }
    stall();

    open("10.0.0.2");

    assertThat(evicted).containsExactly(silent);
  }

  @Test
  void a_crowd_on_one_listener_lets_its_own_address_into_another() {
    for (int i = 0; i < 2 * MAX_CONNECTIONS; i++) {
      open("10.0.0.2");
    }
    InetSocketAddress same = new InetSocketAddress("10.0.0.2", 50_001);

    Account probe =
        budget.open(new Peer("id", same, same, "metrics"), MAX_CONNECTIONS, () -> "", () -> {});

    assertThat(probe.isEvicted()).isFalse();
  }

  @Test
  void a_silent_crowd_displaces_neither_a_newcomer_nor_a_login_of_its_own_address() {
    open("10.0.0.2").madeProgress();
    List<Account> crowd = new ArrayList<>();
    for (int i = 0; i < MAX_CONNECTIONS + 2; i++) {
      nowNanos++;
      crowd.add(open("10.0.0.2"));
    }

    assertThat(evicted).isEqualTo(crowd.subList(0, 3));
  }

  @Test
  void a_user_who_takes_all_connections_locks_nobody_out() {
    loggedIn("node").waitsForClient();
    stall();
    for (int i = 0; i < 3 * MAX_CONNECTIONS; i++) {
      loggedIn("greedy");
    }
    Account admin = loggedIn("admin");
    for (int i = 0; i < 3 * MAX_CONNECTIONS; i++) {
      loggedIn("greedy");
    }

    assertThat(connections.used()).isEqualTo(MAX_CONNECTIONS);
    assertThat(evicted).doesNotContain(admin).hasSize(5 * MAX_CONNECTIONS + 2);
    assertThat(evicted.stream().map(Account::client).distinct()).hasSize(1);
  }

  @Test
  void strangers_from_many_addresses_take_an_eighth_of_the_connections_and_no_more() {
    while (connections.used() < MAX_CONNECTIONS) {
      loggedIn("app");
    }
    for (int i = 0; i < 200; i++) {
      open("10.0.1." + i);
    }

    assertThat(evicted).filteredOn(Account::isLoggedIn).hasSize(MAX_CONNECTIONS / 8);
  }

  @Test
  void listeners_wait_while_evicted_connections_keep_their_descriptors() {
    List<Account> opened = new ArrayList<>();
    while (budget.canOpen()) {
      opened.add(budget.open(peer("10.0.0.2"), MAX_CONNECTIONS, () -> "", () -> {}));
    }
    assertThat(opened).hasSize(MAX_CONNECTIONS + ConnectionBudget.MAX_CLOSING);

    opened.get(MAX_CONNECTIONS).close();

    assertThat(budget.canOpen()).isTrue();
  }

  @Test
  void a_client_that_leaves_requests_behind_starts_no_more_until_they_end() {
    Account gone = loggedIn("greedy");
    gone.addLeftBehind(600_000);
    gone.close();

    assertThat(loggedIn("greedy").admits(100)).isFalse();
    assertThat(loggedIn("app").admits(900_000)).isTrue();
    gone.addLeftBehind(-600_000);
    assertThat(loggedIn("greedy").admits(100)).isTrue();
    assertThat(evicted).isEmpty();
  }

  @Test
  void past_half_of_the_limit_only_the_clients_that_hold_much_may_not_wait() {
    Account many = loggedIn("greedy");
    Account few = loggedIn("app");
    few.holds(10_000);
    many.holds(400_000);
    assertThat(many.mayWait()).isTrue();

    many.holds(600_000);

    assertThat(many.mayWait()).isFalse();
    assertThat(few.mayWait()).isTrue();
  }

  @Test
  void the_limits_hold_for_any_order_of_events_and_nothing_stays_counted() {
    Random random = new Random(1);
    List<Account> open = new ArrayList<>();
    for (int step = 0; step < 20_000; step++) {
      open.add(open("10.0.0." + random.nextInt(5)));
      Account account = open.get(random.nextInt(open.size()));
      switch (account.isEvicted() ? -1 : random.nextInt(5)) {
        case 0 -> account.loggedIn(user("user" + random.nextInt(3)));
        case 1, 2 -> account.holds(random.nextInt(1 << random.nextInt(20)));
        case 3 -> account.waitsForClient();
        case 4 -> account.close();
        default -> stall();
      }
      open.removeIf(Account::isLeaving);
      assertThat(connections.used()).isEqualTo(open.size()).isLessThanOrEqualTo(MAX_CONNECTIONS);
      assertThat(memory.used()).isBetween(0L, (long) MAX_BYTES);
      assertThat(loginMemory.used()).isBetween(0L, (long) MAX_BYTES);
    }
    assertThat(memory.rejections()).isPositive();
    open.forEach(Account::close);
    assertThat(List.of(connections, memory, loginMemory)).allMatch(limit -> limit.used() == 0);
  }

  private Limit limit(String setting, long max) {
    return new Limit(setting, setting, max, "", new Limit.Reporting(log::add, () -> nowNanos));
  }

  private void stall() {
    nowNanos += ConnectionBudget.STALL_NANOS;
  }

  private Account open(String address) {
    Account account = budget.open(peer(address), MAX_CONNECTIONS, () -> "", () -> {});
    account.whenEvicted(() -> {
      evicted.add(account);
      account.close();
    });
    return account;
  }

  private Account loggedIn(String name) {
    Account account = open("10.0.0.9");
    account.loggedIn(user(name));
    account.waitsForNode();
    return account;
  }

  private static KafkaPrincipal user(String name) {
    return new KafkaPrincipal(KafkaPrincipal.USER_TYPE, name);
  }

  private static Peer peer(String address) {
    InetSocketAddress socket = new InetSocketAddress(address, 50_000);
    return new Peer("id", socket, socket, "LISTENER");
  }
}
