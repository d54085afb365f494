package com.example.accounts;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidelog.library.Codec;
import io.tidelog.library.Log;
import io.tidelog.library.LogDirectory;
import io.tidelog.library.LogOptions;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AccountsTest {
  @TempDir Path data;

  @Test
  void two_writers_never_overdraw_an_account() throws Exception {
    try (LogDirectory directory = LogDirectory.open(data)) {
      Accounts first = new Accounts(directory);
      Accounts second = new Accounts(directory);
      assertTrue(first.book("cash", 10));
      assertTrue(second.book("cash", -7));
      assertFalse(first.book("cash", -7));
    }
  }

  @Test
  void opening_reads_one_row_for_each_account_and_the_events_that_the_table_lacks()
      throws Exception {
    try (LogDirectory directory = LogDirectory.open(data)) {
      Accounts accounts = new Accounts(directory);
      for (int i = 0; i < 20; i++) {
        accounts.book(i % 2 == 0 ? "cash" : "savings", i);
      }
      directory.log("balances").compact();
      List<String> rows = new ArrayList<>();
      directory.log("balances").readFrom(0).forEach(row -> rows.add(row.toString()));
      assertEquals(List.of("18: cash=90", "19: savings=100"), rows);
      directory.log("events").append("cash", "5"); // As if a power cut had taken its row.
    }
    try (LogDirectory directory = LogDirectory.open(data)) {
      assertEquals(95, new Accounts(directory).balance("cash"));
    }
  }

  @Test
  void no_jar_of_kafka_or_of_a_codec_is_needed() throws Exception {
    assertNull(Accounts.class.getResource("/org/apache/kafka/common/Uuid.class"));
    try (LogDirectory directory = LogDirectory.open(data)) {
      Log log = directory.log("gzip", LogOptions.defaults().compression(Codec.GZIP));
      assertEquals("v", log.read(log.append("k", "v")).orElseThrow().valueAsString());
      for (Codec codec : List.of(Codec.LZ4, Codec.SNAPPY, Codec.ZSTD)) {
        LogOptions options = LogOptions.defaults().compression(codec);
        assertThrows(IllegalArgumentException.class, () -> directory.log("other", options));
      }
      assertEquals(List.of(log), directory.logs());
    }
  }
}
