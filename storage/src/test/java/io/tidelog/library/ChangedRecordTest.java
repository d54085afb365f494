package io.tidelog.library;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.storage.store.Damage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ChangedRecordTest {
  @Test
  void a_reader_fails_at_a_record_that_has_changed_since_this_process_wrote_it()
      throws IOException {
    try (SimLibrary library = SimLibrary.opened()) {
      Log log = library.directory.log("payments");
      log.appendAll(List.of(NewRecord.of("a", "100 EUR")));
      log.appendAll(List.of(NewRecord.of("b", "100 EUR")));
      Path file = SimLibrary.DATA.resolve("payments-0/00000000000000000000.log");
      new Damage(library.disk).invert(file, (int) library.disk.sizeBytes(file) - 3);

      List<Long> read = new ArrayList<>();
      assertThatThrownBy(() -> log.readFrom(0).forEach(record -> read.add(record.offset())))
          .hasMessageContaining("CRC");
      assertThat(read).containsExactly(0L);
    }
  }
}
