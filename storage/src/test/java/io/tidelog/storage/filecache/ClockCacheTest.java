package io.tidelog.storage.filecache;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ClockCacheTest {
  private static final int CAPACITY = 1000;

  private final ClockCache cache = new ClockCache(CAPACITY);

  private final class Item extends ClockCache.Entry {
    private boolean isCached;
    private boolean isInUse;
    private int misses;

    void use() {
      if (isCached) {
        touch();
      } else {
        misses++;
        isCached = true;
        cache.add(this);
      }
    }

    @Override
    int weight() {
      return 1;
    }

    @Override
    boolean tryEvict() {
      return !isInUse;
    }

    @Override
    void free() {
      isCached = false;
    }
  }

  private List<Item> items(int count) {
    return Stream.generate(Item::new).limit(count).toList();
  }

  @Test
  void a_cycle_that_is_slightly_too_large_mostly_hits() {
    List<Item> items = items(CAPACITY + 30);
    for (int round = 0; round < 50; round++) {
      items.forEach(Item::use);
    }
    assertThat(cache.weight()).isEqualTo(CAPACITY);
    assertThat(cache.additions()).isLessThan(50L * items.size() / 8);
  }

  @Test
  void a_scan_leaves_the_busy_entries_cached() {
    List<Item> busy = items(10);
    for (Item once : items(20 * CAPACITY)) {
      once.use();
      busy.forEach(Item::use);
    }
    assertThat(busy.stream().mapToInt(item -> item.misses).sum()).isLessThan(15);
  }

  @Test
  void the_only_entry_that_is_not_in_use_is_found() {
    List<Item> items = items(CAPACITY);
    items.forEach(Item::use);
    items.forEach(item -> item.isInUse = true);
    assertThat(cache.shrinkBy(1)).isFalse();
    for (Item idle : items.subList(0, 100)) {
      idle.isInUse = false;
      idle.use();
      assertThat(cache.shrinkBy(5)).isTrue();
      assertThat(idle.isCached).isFalse();
      assertThat(cache.remove(idle)).isFalse();
    }
    assertThat(cache.weight()).isEqualTo(CAPACITY - 100);
  }
}
