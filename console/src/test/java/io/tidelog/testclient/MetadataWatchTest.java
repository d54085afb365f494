package io.tidelog.testclient;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.activity.Caller;
import io.tidelog.console.testing.TestConsole;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Topic;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MetadataWatchTest {
  @Test
  void clients_that_ask_for_many_names_stay_within_the_budget_and_push_out_no_other(
      @TempDir Path data) throws Exception {
    try (TestConsole node = TestConsole.start(data, Map.of())) {
      MetadataCache cache = node.broker().internals().node().cache();
      MetadataWatch watch = new MetadataWatch();
      Caller early = new Caller("early", "h");
      Caller late = new Caller("late", "h");
      watch.asked(early, "1", null, cache);
      watch.consumed(early, "1");
      node.admin().createTopics(List.of(new NewTopic("orders", 1, (short) 1))).all().get();
      Topic orders = cache.find("orders").orElseThrow();
      watch.consumed(late, "2");
      watch.asked(late, "2", null, cache);
      List<String> names = IntStream.range(0, 1_000).mapToObj(i -> "x".repeat(240) + i).toList();

      for (int i = 0; i < 900; i++) {
        watch.asked(new Caller("greedy-" + i, "h"), "greedy-" + i, names, cache);
      }

      assertThat(watch.bytes()).isPositive().isLessThanOrEqualTo(TestMemory.WATCH_BYTES);
      assertThat(watch.mayYetSubscribe(early, orders)).isTrue();
      assertThat(watch.mayYetSubscribe(late, orders)).isFalse();
    }
  }

  @Test
  void only_the_connections_of_consumers_count_among_clients_with_one_id(@TempDir Path data)
      throws Exception {
    try (TestConsole node = TestConsole.start(data, Map.of())) {
      MetadataCache cache = node.broker().internals().node().cache();
      MetadataWatch watch = new MetadataWatch();
      Caller byPattern = new Caller("pattern", "h");
      Caller byName = new Caller("name", "h");
      watch.asked(byPattern, "bootstrap", null, cache);
      watch.consumed(byPattern, "leader");
      watch.asked(byName, "admin", null, cache);
      watch.asked(byName, "consumer", List.of(), cache);
      watch.consumed(byName, "consumer");
      watch.asked(byName, "producer", List.of("orders"), cache);
      node.admin().createTopics(List.of(new NewTopic("orders", 1, (short) 1))).all().get();
      Topic orders = cache.find("orders").orElseThrow();

      // More than it keeps, so that a consumer would be forgotten if they counted alike.
      for (int i = 0; i < 2_100; i++) {
        watch.asked(byPattern, "admin-" + i, null, cache);
      }

      assertThat(watch.mayYetSubscribe(byPattern, orders)).isTrue();
      assertThat(watch.mayYetSubscribe(byName, orders)).isFalse();
    }
  }
}
