package com.example.journal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JournalTest {
  @Test
  void the_second_run_sees_the_entry_of_the_first(@TempDir Path data) throws IOException {
    assertEquals(List.of("alice: hello"), Journal.add(data, "alice", "hello"));
    assertEquals(List.of("alice: hello", "bob: hi"), Journal.add(data, "bob", "hi"));
  }

  @Test
  void no_kafka_class_is_on_the_class_path() {
    assertNull(Journal.class.getResource("/org/apache/kafka/common/Uuid.class"));
  }
}
