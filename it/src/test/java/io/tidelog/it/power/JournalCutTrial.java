package io.tidelog.it.power;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.tidelog.it.power.JournalLoop.Event;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/** Spreads the cuts of {@code ./dev power journal} over its setups, and sums up what they met. */
class JournalCutTrial {
  private static final int CUTS = Integer.parseInt(System.getProperty("power.cuts", "100"));
  private static final long SEED =
      Long.parseLong(System.getProperty("power.seed", "" + new Random().nextInt(100_000)));

  /** Nodes and file system, in turn. Only two nodes truncate, but their cut costs much more. */
  private static final List<String> SETUPS =
      List.of(
          "1-ext4", "1-xfs", "2-ext4", "2-xfs", "1-ext4", "1-xfs", "1-ext4", "1-xfs", "1-ext4",
          "1-xfs");

  /** A cut can come just after the segments were synced. */
  private static final int MAX_CANARY_CUTS = 5;

  private final PrintStream out = System.out;
  private final Map<Event, Long> totals = new EnumMap<>(Event.class);

  private interface Cuts {
    void run(JournalSite site, JournalLoop loop) throws Exception;
  }

  @TestFactory
  List<DynamicTest> no_cut_loses_or_revives_a_record() {
    String chosen = System.getProperty("power.setup");
    List<String> turns = chosen == null ? SETUPS : List.of(chosen.split(",", -1));
    assertThat(turns).as("the setups").isSubsetOf(SETUPS);
    List<String> cuts =
        IntStream.range(0, CUTS).mapToObj(i -> turns.get(i % turns.size())).toList();
    List<DynamicTest> tests = new ArrayList<>();
    for (String setup : cuts.stream().distinct().toList()) {
      tests.add(dynamicTest(setup, () -> cutOften(setup, Collections.frequency(cuts, setup))));
    }
    tests.add(dynamicTest("the cuts have met each kind of event", () -> assertEvidence(cuts)));
    tests.add(dynamicTest("without the journal, the audit finds a loss", this::runCanary));
    return tests;
  }

  private void cutOften(String setup, int cuts) throws IOException {
    run(
        setup,
        cuts,
        (_, loop) -> {
          for (int cut = 1; cut <= cuts; cut++) {
            Instant begun = Instant.now();
            Volume.Loss loss = loop.cut();
            loop.recover();
            out.printf(
                "POWER journal %s, cut %d of %d: took %d bytes of %d segments; checked after %d ms%n",
                setup,
                cut,
                cuts,
                loss.bytes(),
                loss.files(),
                Duration.between(begun, Instant.now()).toMillis());
          }
          out.printf("POWER journal %s: %s%n", setup, loop.counts());
          loop.counts().forEach((event, count) -> totals.merge(event, count, Long::sum));
        });
  }

  private void assertEvidence(List<String> cuts) {
    out.printf("POWER journal in all, with seed %d: %s%n", SEED, totals);
    Set<Event> needed = EnumSet.allOf(Event.class);
    if (cuts.stream().allMatch(setup -> nodesOf(setup) == 1)) {
      needed.remove(Event.TRUNCATIONS);
    }
    needed.removeIf(event -> totals.getOrDefault(event, 0L) > 0);
    assertThat(needed).as("what never happened, so that the cuts show nothing about it").isEmpty();
  }

  private void runCanary() throws IOException {
    run(
        SETUPS.getFirst(),
        1,
        (site, loop) -> {
          assertThatThrownBy(
                  () -> {
                    for (int cut = 0; cut < MAX_CANARY_CUTS; cut++) {
                      loop.cut();
                      site.deleteJournals();
                      loop.recover();
                    }
                  })
              .hasMessageContaining(Ledger.LOST);
          out.println("POWER journal canary: without the journal, " + Ledger.LOST);
        });
  }

  private static int nodesOf(String setup) {
    return Integer.parseInt(setup.substring(0, 1));
  }

  private void run(String setup, int cuts, Cuts body) throws IOException {
    Path root = Files.createTempDirectory("tidelog-power-journal-" + setup + "-");
    PrintStream err = System.err;
    try (PrintStream clientLog = new PrintStream(root.resolve("clients.log").toFile(), UTF_8);
        JournalSite site = new JournalSite(root, nodesOf(setup))) {
      System.setOut(clientLog);
      System.setErr(clientLog);
      JournalLoop loop = new JournalLoop(site, new Random(SEED * 31 + setup.hashCode()));
      loop.start(setup.substring(2));
      body.run(site, loop);
    } catch (Exception | AssertionError e) {
      String failure =
          "%s%nRepeat with: ./dev power journal cuts=%d seed=%d setup=%s%nThe logs and images are in %s"
              .formatted(e, cuts, SEED, setup, root);
      out.printf("POWER journal %s FAILED: %s%n", setup, failure);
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
