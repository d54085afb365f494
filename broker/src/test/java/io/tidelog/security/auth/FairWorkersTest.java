package io.tidelog.security.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.protocol.Peer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class FairWorkersTest {
  private final Queue<Runnable> threads = new ArrayDeque<>();
  private final FairWorkers workers = new FairWorkers(threads::add, 1);
  private final List<String> served = new ArrayList<>();

  @Test
  void handshakes_that_have_begun_go_first_and_then_the_newest() {
    open("A", 1, "old");
    workers.submit(peer("A", 1), false, () -> served.add("begun"));
    open("A", 1, "newer");
    open("A", 1, "newest");
    assertThat(serve()).containsExactly("begun", "newest", "newer", "old");
  }

  @Test
  void an_address_that_keeps_reconnecting_gets_one_turn_like_the_others() {
    open("A", 1, "other");
    reconnect("A", 2, true, 100);
    assertThat(serve().indexOf("other")).isEqualTo(1);
  }

  @Test
  void a_crowd_on_one_listener_leaves_every_second_turn_to_another_listener() {
    open("INNER", 1, "node");
    open("INNER", 1, "node");
    for (int address = 1; address < 100; address++) {
      open("OUTER", address, "crowd");
    }
    assertThat(serve()).startsWith("crowd", "node", "crowd", "node");
  }

  @Test
  void of_many_addresses_the_newest_goes_first_but_later_ones_starve_nobody() {
    open("A", 1, "old");
    workers.submit(peer("A", 3), true, () -> open("A", 4, "next round"));
    open("A", 2, "new");
    assertThat(serve()).containsExactly("new", "old", "next round");
  }

  @Test
  void endless_steps_of_one_address_keep_neither_new_nor_begun_handshakes_waiting() {
    open("A", 1, "new");
    workers.submit(peer("A", 1), false, () -> served.add("begun"));
    reconnect("A", 2, false, 100);
    assertThat(serve().indexOf("begun")).isEqualTo(1);
    assertThat(served.indexOf("new")).isEqualTo(FairWorkers.MAX_CONTINUED_IN_A_ROW);
  }

  @Test
  void any_number_of_abandoned_handshakes_leaves_nothing_in_the_queue() {
    for (int i = 0; i < 30_000; i++) {
      open("A", 2, "abandoned").run();
    }
    open("A", 1, "other");
    assertThat(serve()).containsExactly("other");
  }

  @Test
  void a_step_that_throws_costs_no_thread() {
    open("A", 1, "later");
    workers.submit(
        peer("A", 2),
        true,
        () -> {
          throw new IllegalStateException();
        });
    assertThatThrownBy(this::serve).isInstanceOf(IllegalStateException.class);
    assertThat(serve()).containsExactly("later");
    open("A", 1, "after a rest");
    assertThat(serve()).endsWith("after a rest");
  }

  private Runnable open(String listener, int address, String name) {
    return workers.submit(peer(listener, address), true, () -> served.add(name));
  }

  /** Each step that runs is followed by a new one. */
  private void reconnect(String listener, int address, boolean opensHandshake, int times) {
    workers.submit(
        peer(listener, address),
        opensHandshake,
        () -> {
          served.add("again");
          if (times > 1) {
            reconnect(listener, address, opensHandshake, times - 1);
          }
        });
  }

  private List<String> serve() {
    while (!threads.isEmpty()) {
      threads.remove().run();
    }
    return served;
  }

  private static Peer peer(String listener, int address) {
    var remote = new InetSocketAddress(InetAddress.ofLiteral("127.0.0." + address), 1);
    return new Peer("id", remote, remote, listener);
  }
}
