package io.tidelog.storage.limit;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PoolTest {
  private long nanos;
  private final Limit pool =
      new Limit("all", "max.all", 256_000, "", new Limit.Reporting(line -> {}, () -> nanos));
  private final Limit ids = pool.newKind("ids", "max.ids", "Use fewer.", 10);
  private final Limit groups = pool.newKind("groups", "max.groups", "", 100);
  private final Limit members = pool.newKind("members", "max.members", "", 10);

  private static int fill(Limit kind, String client) {
    int count = 0;
    for (; count < 100_000 && kind.hasRoomFor(1, client); count++) {
      new Holding().resize(kind, 1, client);
    }
    return count;
  }

  @Test
  void one_kind_takes_nearly_all_the_next_most_of_the_rest_and_the_last_its_floor() {
    assertThat(fill(ids, "a")).isEqualTo(24_000);
    assertThat(fill(groups, "a")).isEqualTo(150);
    assertThat(fill(members, "a")).isEqualTo(256);
    assertThat(ids.reject("an id")).contains("max.all (256000)", "ids", "Use fewer.");
  }

  @Test
  void the_largest_kind_does_not_take_what_a_small_one_frees_for_a_moment() {
    members.add(1_000);
    fill(ids, "a");
    for (int round = 0; round < 3; round++) {
      members.add(-1_000);
      fill(ids, "a");
      assertThat(members.hasRoomFor(1_000)).isTrue();
      members.add(1_000);
    }
  }

  @Test
  void other_clients_get_shares_that_leave_space_for_the_other_kinds() {
    fill(ids, "hog");
    assertThat(fill(ids, "other")).isEqualTo(100);
    for (int client = 0; client < 100; client++) {
      fill(ids, "client " + client);
    }
    assertThat(ids.used()).isEqualTo(24_400);
    assertThat(groups.max()).isEqualTo(112);
  }

  @Test
  void a_limit_that_is_set_ignores_the_pool_and_is_charged_to_it() {
    ids.setMax(30_000);
    assertThat(fill(ids, "a")).isEqualTo(30_000);
    assertThat(ids.reject("an id")).contains("max.ids (30000)");
    assertThat(groups.max()).isEqualTo(25);

    ids.setUsed(0);
    assertThat(pool.used()).isZero();
    assertThat(groups.max()).isEqualTo(2_400);
  }

  @Test
  void a_weight_reserves_space_for_state_that_comes_later() {
    ids.setWeight(3);
    assertThat(fill(ids, "a")).isEqualTo(8_000);

    ids.setWeight(1);
    assertThat(ids.max()).isEqualTo(24_000);
    assertThat(pool.used()).isEqualTo(80_000);
  }

  @Test
  void a_kind_is_overrun_only_beyond_its_own_part_and_an_eighth_beyond_the_pool() {
    groups.add(20);
    ids.add(28_600);
    assertThat(ids.isOverrun()).isFalse();
    ids.add(1);
    assertThat(ids.isOverrun()).isTrue();
    assertThat(groups.isOverrun()).isFalse();
  }

  @Test
  void a_rejection_near_the_limit_counts_as_reaching_it_until_space_is_freed_or_time_passes() {
    ids.add(19_199);
    ids.reject("a huge request");
    assertThat(ids.isNear() || ids.isReached()).isFalse();

    ids.add(1_000);
    ids.reject("a large request");
    assertThat(ids.isReached()).isTrue();
    ids.add(-1);
    assertThat(ids.isReached()).isFalse();
    ids.add(1);
    nanos += 600_000_000_000L;
    assertThat(ids.isReached()).isFalse();
    assertThat(ids.isNear()).isTrue();
  }
}
