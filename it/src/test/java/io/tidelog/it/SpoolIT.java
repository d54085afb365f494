package io.tidelog.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.ChildJvm;
import io.tidelog.testkit.Sample;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@link Spool} on a real file system of 64 MiB, with a heap of 32 MiB. */
@Tag("long")
class SpoolIT {
  @Test
  void a_spool_passes_far_more_than_its_disk_and_recovers_from_a_full_one(@TempDir Path work)
      throws Exception {
    List<String> why = new ArrayList<>();
    Optional<SmallDisk> disk =
        SmallDisk.create(Files.createDirectory(work.resolve("disk")), 64, why);
    Assumptions.assumeTrue(disk.isPresent(), () -> String.join("; ", why));
    int mebibytes = Sample.isLongRun() ? 10 << 10 : 160;
    Path data = disk.get().root().resolve("data");
    Process spool =
        new ProcessBuilder(
                ChildJvm.command("-Xmx32m", Spool.class.getName(), data.toString(), "" + mebibytes))
            .redirectError(work.resolve("errors").toFile())
            .start();
    try {
      int status = spool.waitFor();
      assertThat(status).as(Files.readString(work.resolve("errors"))).isZero();
      assertThat(new String(spool.getInputStream().readAllBytes(), UTF_8))
          .isEqualToIgnoringNewLines("read " + mebibytes * 16 + ", missed 0");
      assertThat(Told.by(data, "--deep")).isEmpty();
    } finally {
      spool.destroyForcibly().waitFor();
      disk.get().remove();
    }
  }
}
