package io.tidelog.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;

class NoSpaceTest {
  /** The message is German where the C library has its translations installed. */
  @Test
  void a_full_disk_is_recognized_in_another_locale() throws IOException {
    Path full = Path.of("/dev/full");
    assumeTrue(Files.exists(full));
    String outcome = ChildProcess.run("write", full, Map.of("LC_ALL", "C.UTF-8", "LANGUAGE", "de"));
    assertThat(outcome).startsWith("DiskFullException");
  }

  @Test
  void other_failures_are_not_a_full_disk_whatever_the_file_is_called() {
    Path file = Path.of("no space left");
    assertThat(NoSpace.isCauseOf(new IOException("Eingabe-/Ausgabefehler"), file)).isFalse();
    IOException open = new FileSystemException(file.toString(), null, "Too many open files");
    assertThat(NoSpace.isCauseOf(open, file)).isFalse();
  }
}
