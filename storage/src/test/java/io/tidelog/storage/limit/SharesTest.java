package io.tidelog.storage.limit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The limit is 3,200, so the reserve is 400. */
class SharesTest {
  private final List<String> lines = new ArrayList<>();
  private final Limit limit =
      new Limit(
          "things", "max.things", 3_200, "Use fewer.", new Limit.Reporting(lines::add, () -> 0));

  private String add(String client, long amount) {
    limit.add(amount);
    return limit.charge(client, amount);
  }

  private int fill(String client) {
    int count = 0;
    while (count < 10_000 && limit.hasRoomFor(1, client)) {
      add(client, 1);
      count++;
    }
    return count;
  }

  @Test
  void one_client_gets_exactly_the_limit_and_each_further_one_a_quarter_of_what_is_left() {
    assertThat(List.of(fill("hog"), fill("a"), fill("b"), fill("hog"), fill(null)))
        .containsExactly(3_200, 100, 75, 0, 0);
  }

  @Test
  void any_number_of_clients_stays_within_the_reserve() {
    for (int client = 0; client < 100; client++) {
      fill("client " + client);
    }
    assertThat(limit.used()).isEqualTo(3_600);
  }

  @Test
  void a_client_that_holds_much_can_still_borrow() {
    add("application", 1_000);
    assertThat(fill("hog")).isEqualTo(2_300);
    assertThat(fill("application")).isEqualTo(75);
  }

  @Test
  void what_a_borrower_frees_only_that_borrower_gets_again() {
    add("a", 1_000);
    fill("hog");
    fill("a");
    add("a", -30);

    assertThat(List.of(fill("hog"), fill("a"))).containsExactly(0, 30);
  }

  @Test
  void loans_end_when_the_use_is_within_the_limit_again() {
    fill("hog");
    fill("a");
    add("hog", -100);

    assertThat(fill("a")).isEqualTo(100);
  }

  @Test
  void state_that_was_never_checked_takes_one_share_at_most() {
    add(null, 5_000);
    add("hog", 50_000);

    assertThat(List.of(fill("hog"), fill("a"))).containsExactly(0, 75);
  }

  @Test
  void state_without_a_holder_shrinks_the_reserve_but_never_closes_it() {
    add(null, 6_399);
    assertThat(fill("hog")).isEqualTo(100);
    add(null, 1);
    assertThat(List.of(fill("hog"), fill("a"))).containsExactly(0, 38);
    add(null, 1_000_000);
    assertThat(List.of(fill("hog"), fill("a"), fill("b"))).containsExactly(0, 0, 2);
  }

  @Test
  void loaded_state_goes_to_the_client_that_writes_it_and_is_no_loan() {
    Holding large = new Holding();
    Holding small = new Holding();
    large.resize(limit, 3_200, null);
    small.resize(limit, 500, null);
    large.resize(limit, 3_200, "hog");
    small.resize(limit, 500, "a");

    assertThat(List.of(fill("hog"), fill("a"))).containsExactly(0, 100);
  }

  @Test
  void a_client_that_grows_the_state_of_another_pays_for_it() {
    fill("hog");
    Holding state = new Holding();
    state.resize(limit, 10, "a");
    state.resize(limit, 10, "b");
    assertThat(state.holder()).isEqualTo("a");
    state.resize(limit, 60, "b");

    assertThat(fill("b")).isEqualTo(40);
    assertThat(fill("a")).isEqualTo(75);
  }

  @Test
  void accounts_are_limited_and_end_with_their_state() {
    for (int client = 0; client < Shares.MAX_ACCOUNTS; client++) {
      add("client " + client, 1);
    }
    assertThat(add("late", 1)).isEqualTo(Shares.OTHERS);
    add(Shares.OTHERS, -1);
    add("client 0", -1);
    assertThat(add("late", 1)).isEqualTo("late");
  }

  @Test
  void only_the_log_names_the_largest_holder() {
    add(null, 200);
    add("User:hog", 2_999);
    add("User:a", 1);

    String message = limit.reject("a thing", "User:a");

    assertThat(message)
        .isEqualTo("Rejected a thing from User:a: it would exceed max.things (3200). Use fewer.");
    assertThat(lines)
        .containsExactly(
            message
                + " The largest holder is User:hog with 2999 of 3200; 200 have no known holder.");
  }
}
