package io.tidelog.released;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Scripts that ask why a group is behind, or who uses a topic, keep working. */
class ReleasedLagIT {
  @Test
  void exit_codes_and_fields_stay(@TempDir Path data) throws Exception {
    LaggingGroup.exercise(data, Facts.kept());
  }
}
