package io.tidelog.console.backend;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.tidelog.console.backend.FetchCache.Fetched;
import io.tidelog.record.RecordBatch;
import java.nio.ByteBuffer;
import java.util.EnumSet;
import java.util.List;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.junit.jupiter.api.Test;

class RemoteReadsTest {
  private static ByteBuffer twoRecords(int magic, long offset) {
    SimpleRecord record = new SimpleRecord(1, new byte[100]);
    return MemoryRecords.withRecords(
            (byte) magic, offset, Compression.NONE, TimestampType.CREATE_TIME, record, record)
        .buffer();
  }

  private static Fetched fetched(int index, int bytes) {
    return new Fetched(index, 0, List.of(RecordBatch.at(twoRecords(2, 0), 0)), null, bytes);
  }

  @Test
  void the_cache_drops_the_least_recently_used_fetches_beyond_its_limit() {
    FetchCache cache = new FetchCache();
    cache.add(fetched(0, FetchCache.MAX_BYTES / 2));
    cache.add(fetched(1, FetchCache.MAX_BYTES / 2));
    assertThat(cache.find(0, 1)).isNotNull();

    cache.add(fetched(2, 1));
    assertThat(cache.find(1, 1)).isNull();
    assertThat(cache.find(0, 1)).isNotNull();

    cache.add(fetched(3, 2 * FetchCache.MAX_BYTES));
    assertThat(cache.find(0, 1)).isNull();
    assertThat(cache.find(2, 1)).isNull();
    assertThat(cache.find(3, 1)).isNotNull();
  }

  @Test
  void old_messages_from_a_kafka_leader_are_unsupported_and_not_corrupt() {
    assertThat(Chunk.of(twoRecords(1, 40), 40, 100))
        .isEqualTo(new Chunk.Unreadable(40, 42, false, "messages in format 0 or 1", null, null));
  }

  @Test
  void a_request_without_a_rule_for_the_user_cannot_go_to_another_node() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> NodeAccess.require(null, 1, new DeleteTopicsRequestData(), (short) 2))
        .withMessage("DeleteTopics has no rule in NodeAccess");
  }

  @Test
  void a_console_is_linked_only_at_an_address_that_can_work() {
    assertThat(ConsoleLinks.url("0.0.0.0:9080", "node2", true)).contains("https://node2:9080");
    assertThat(ConsoleLinks.url(":9080", "fd00::2", true)).contains("https://[fd00::2]:9080");
    assertThat(ConsoleLinks.url("10.0.0.2:9443", "node2", true)).contains("https://10.0.0.2:9443");
    assertThat(ConsoleLinks.url("127.0.0.1:9081", "localhost", true))
        .contains("http://127.0.0.1:9081");
    assertThat(ConsoleLinks.url("127.0.0.1:9080", "node2", true)).isEmpty();
    assertThat(ConsoleLinks.url("127.0.0.1:0", "localhost", true)).isEmpty();
    assertThat(ConsoleLinks.url("", "node2", true)).isEmpty();
    assertThat(ConsoleLinks.url(":9080", "a/b?c", true)).isEmpty();
  }

  @Test
  void a_link_says_https_only_if_the_listener_of_that_console_is_sasl_ssl() {
    Endpoint secured = new Endpoint("SECURED", SecurityProtocol.SASL_SSL, "node2", 9093);
    for (SecurityProtocol protocol : EnumSet.complementOf(EnumSet.of(SecurityProtocol.SASL_SSL))) {
      Endpoint other = new Endpoint("OTHER", protocol, "node2", 9092);
      assertThat(ConsoleLinks.hasTls(List.of(other), "")).isFalse();
      assertThat(ConsoleLinks.hasTls(List.of(other, secured), "")).isTrue();
      assertThat(ConsoleLinks.hasTls(List.of(other, secured), "secured")).isTrue();
      assertThat(ConsoleLinks.hasTls(List.of(other, secured), "other")).isFalse();
    }
    assertThat(ConsoleLinks.url("0.0.0.0:9080", "node2", false)).contains("http://node2:9080");
  }
}
