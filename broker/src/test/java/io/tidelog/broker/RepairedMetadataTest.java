package io.tidelog.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.SweepCase.How;
import io.tidelog.broker.SweepCase.Stop;
import io.tidelog.config.ServerSettings;
import io.tidelog.metadata.StartupValidator;
import io.tidelog.metadata.repair.MetadataRebuilder;
import io.tidelog.storage.tools.repair.Repair;
import io.tidelog.storage.tools.verify.LostMetadataException;
import io.tidelog.storage.tools.verify.Severity;
import io.tidelog.storage.tools.verify.Verifier;
import io.tidelog.testkit.Sample;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Whatever is done to the metadata log and its snapshot: verify names it where a start refuses it,
 * and after a repair all records of all topics are served. The gate takes the same sample each
 * time; {@code -Dsweep.whole=true} takes every byte.
 */
class RepairedMetadataTest {
  private static final List<Path> DIRECTORIES = List.of(SweptDirectory.DATA);
  private static final int SAMPLES = Integer.getInteger("sweep.samples", 6);
  private static final boolean WHOLE = Boolean.getBoolean("sweep.whole");

  private static SweptDirectory directory;
  private static BrokerSweep sweep;

  @BeforeAll
  static void build() throws IOException {
    directory = SweptDirectory.build();
    sweep = BrokerSweep.of(directory);
  }

  @Test
  void harm_is_named_and_after_a_repair_every_record_is_served() throws IOException {
    long seed = Long.getLong("sweep.seed", 1);
    System.out.printf("repairs of damaged metadata, sweep.seed=%d%n", seed);
    List<SweepCase> cases = cases(new SplittableRandom(seed));
    assertThat(cases).isNotEmpty();
    for (SweepCase damage : Sample.oneIn(8).of(cases.size()).mapToObj(cases::get).toList()) {
      try (SimDisk disk = directory.copy()) {
        damage.doTo(disk);
        if (isRefused(disk)) {
          assertThat(harm(disk)).as(damage.toString()).isNotEmpty();
        }
        assertThat(repair(disk).isSound()).as(damage.toString()).isTrue();
        assertThat(harm(disk)).as(damage.toString()).isEmpty();
        assertThat(sweep.faultsOf(disk, damage)).as(damage.toString()).isEmpty();
      }
    }
  }

  private static boolean isRefused(SimDisk disk) throws IOException {
    try {
      new StartupValidator(disk, DIRECTORIES, new ServerSettings(Map.of()))
          .admit(OptionalInt.empty());
      return false;
    } catch (LostMetadataException refused) {
      return true;
    }
  }

  private static List<?> harm(SimDisk disk) throws IOException {
    return Verifier.verify(disk, DIRECTORIES, SoundDirectories.options()).atLeast(Severity.WARNING);
  }

  private static Repair.Plan repair(SimDisk disk) throws IOException {
    return new Repair(disk, SweptDirectory.DATA, SoundDirectories.options())
        .with(new MetadataRebuilder(DIRECTORIES, new SplittableRandom(1)))
        .apply(Path.of("/quarantine"), step -> {});
  }

  private static List<SweepCase> cases(SplittableRandom random) {
    List<SweepCase> cases = new ArrayList<>();
    for (Map.Entry<Path, byte[]> file : sweep.files().entrySet()) {
      String kind = SweepCase.kind(file.getKey());
      if (kind.equals("metadata .log") || kind.equals("metadata .checkpoint")) {
        for (Stop stop : List.of(Stop.CLEAN, Stop.UNCLEAN, Stop.REPAIRED)) {
          cases.add(new SweepCase(How.DELETE, file.getKey(), 0, stop));
          cases.add(new SweepCase(How.ZERO, file.getKey(), 0, stop));
          int sizeBytes = file.getValue().length;
          for (int i = 0; i < (WHOLE ? sizeBytes : SAMPLES); i++) {
            int at = WHOLE ? i : random.nextInt(sizeBytes);
            cases.add(new SweepCase(How.FLIP, file.getKey(), at, stop));
            cases.add(new SweepCase(How.CUT, file.getKey(), at, stop));
          }
        }
      }
    }
    return cases;
  }
}
