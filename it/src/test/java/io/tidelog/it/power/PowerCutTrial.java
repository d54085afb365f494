package io.tidelog.it.power;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.it.cluster.ProcessCluster.Program;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.StringJoiner;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/** Spreads real power cuts over the {@link Setup}s. {@code ./dev power} sets the properties. */
class PowerCutTrial {
  private static final int CUTS = Integer.parseInt(System.getProperty("power.cuts", "10"));
  private static final int FSYNC_CUTS = Integer.parseInt(System.getProperty("power.fsync", "30"));
  private static final long SEED =
      Long.parseLong(System.getProperty("power.seed", "" + new Random().nextInt(100_000)));
  private static final String PROGRAM = System.getProperty("power.program", "tidelog");

  /** Kafka shows that the test is fair, and release 0.4 that it can fail. */
  private static final Map<String, Program> PROGRAMS =
      Map.of("tidelog", Program.TIDELOG, "kafka", Program.KAFKA, "0.4", Program.RELEASE_0_4);

  private static final int MAX_PAGE_CACHE_SETUPS = 4;

  @TestFactory
  List<DynamicTest> all_clients_continue_after_each_cut_and_read_no_aborted_record() {
    assertThat(PROGRAM).as("the program").isIn(PROGRAMS.keySet());
    String chosen = System.getProperty("power.setup");
    List<Setup> setups =
        (chosen == null ? Setup.ALL.stream() : Stream.of(chosen.split(",", -1)).map(Setup::parse))
            .filter(setup -> setup.runsOn(PROGRAMS.get(PROGRAM)))
            .toList();
    assertThat(setups).withFailMessage("Kafka has no backup and no registry").isNotEmpty();
    List<DynamicTest> tests = spread(FSYNC_CUTS, setups, /* hasFsync= */ true);
    tests.addAll(
        spread(CUTS, setups.stream().limit(MAX_PAGE_CACHE_SETUPS).toList(), /* hasFsync= */ false));
    assertThat(tests).withFailMessage("The arguments ask for no cut").isNotEmpty();
    return tests;
  }

  private static List<DynamicTest> spread(int total, List<Setup> setups, boolean hasFsync) {
    List<DynamicTest> tests = new ArrayList<>();
    for (int index = 0; index < Math.min(total, setups.size()); index++) {
      Setup setup = setups.get(index);
      int cuts = total / setups.size() + (index < total % setups.size() ? 1 : 0);
      String name = setup.name() + (hasFsync ? " with fsync" : "");
      tests.add(DynamicTest.dynamicTest(name, () -> run(name, setup, hasFsync, cuts)));
    }
    return tests;
  }

  private static void run(String name, Setup setup, boolean hasFsync, int cuts) throws IOException {
    Path root = Files.createTempDirectory("tidelog-power-" + setup.name() + "-");
    Random random = new Random(SEED * 31 + name.hashCode());
    PrintStream out = System.out;
    PrintStream err = System.err;
    try (PrintStream clientLog = new PrintStream(root.resolve("clients.log").toFile(), UTF_8);
        Site site = new Site(root, setup, PROGRAMS.get(PROGRAM), hasFsync);
        CutLoop loop = new CutLoop(site, random)) {
      System.setOut(clientLog);
      System.setErr(clientLog);
      loop.start();
      for (int cut = 1; cut <= cuts; cut++) {
        StringJoiner line = new StringJoiner("; ");
        try {
          loop.cut(cut, line);
        } finally {
          out.printf("POWER %s, cut %d of %d: %s%n", name, cut, cuts, line);
        }
      }
    } catch (Exception | AssertionError e) {
      String failure =
          "%s%nRepeat with: ./dev power cuts=%d fsync=%d seed=%d setup=%s program=%s%nThe logs and images are in %s"
              .formatted(
                  e, hasFsync ? 0 : cuts, hasFsync ? cuts : 0, SEED, setup.name(), PROGRAM, root);
      out.printf("POWER %s FAILED: %s%n", name, failure);
      throw new AssertionError(failure, e);
    } finally {
      System.setOut(out);
      System.setErr(err);
    }
    if (Boolean.getBoolean("power.keep")) {
      out.println("The logs and images are in " + root);
    } else {
      Utils.delete(root.toFile());
    }
  }
}
