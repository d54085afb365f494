package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.testkit.ChildJvm;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Counts what the event loop spends on a request. The cheapest of several rounds counts, because
 * class loading and the JVM's pauses only add to a round. See decision 0090.
 */
class RequestBudgetIT {
  /** The measured counts, with 30 to 40 spare bytes. Lower a budget when its count falls. */
  private static final Map<String, Cost> BUDGETS =
      Map.of(
          "produce-1k", new Cost(3_790, 4, 12),
          "five-pipelined-1k", new Cost(17_170, 5, 20),
          "idempotent-16k", new Cost(3_910, 4, 12),
          "fetch-16k", new Cost(3_520, 4, 9),
          // The JDK tries copy_file_range before each sendfile.
          "fetch-64k", new Cost(3_590, 8, 10),
          "session-16k", new Cost(3_150, 4, 9));

  /** The loop makes these when it wakes the JIT compiler or loads a class. */
  private static final String CALLS_OF_THE_JVM = "futex,gettid,mprotect,sched_yield,sysinfo";

  private static final Pattern CALL =
      Pattern.compile("\\d+<" + CountedRequests.LOOP + "> +\\w+\\(");
  private static final Pattern ROUND = Pattern.compile("/round (\\S+) (\\d+) (\\d+)\"");
  private static final Map<String, Cost> COSTS = new TreeMap<>();

  private record Cost(long bytes, long systemCalls, long clockReads) {
    Cost min(Cost other) {
      return new Cost(
          Math.min(bytes, other.bytes),
          Math.min(systemCalls, other.systemCalls),
          Math.min(clockReads, other.clockReads));
    }
  }

  @BeforeAll
  static void measure(@TempDir Path directory) throws Exception {
    Prerequisite.STRACE.require();
    Path trace = directory.resolve("trace");
    List<String> command =
        new ArrayList<>(
            List.of(
                "strace",
                "-fY",
                "-s0",
                "--seccomp-bpf",
                "--trace=!" + CALLS_OF_THE_JVM,
                "-o",
                trace.toString()));
    command.addAll(
        ChildJvm.commandOn(
            classPath(),
            "-Xmx256m",
            CountedRequests.class.getName(),
            directory.resolve("data").toString()));
    Process strace = ChildJvm.startLogged(command);
    try {
      assertThat(strace.waitFor()).isZero();
    } finally {
      strace.descendants().forEach(ProcessHandle::destroyForcibly);
    }
    int calls = 0;
    for (String line : Files.readAllLines(trace)) {
      Matcher round = ROUND.matcher(line);
      if (round.find()) {
        long bytes = Long.parseLong(round.group(2));
        long reads = Long.parseLong(round.group(3));
        COSTS.merge(
            round.group(1), new Cost(perStep(bytes), perStep(calls), perStep(reads)), Cost::min);
        calls = 0;
      } else if (CALL.matcher(line).lookingAt()) {
        calls++;
      }
    }
    COSTS.forEach((load, cost) -> System.out.println(load + ": " + cost));
  }

  /** The program's jars come first, because a search of directories is slow under strace. */
  private static String classPath() {
    return "../cli/target/tidelog.jar:" + System.getProperty("java.class.path");
  }

  /** Rounds, because the loop's work after the last response may count for the next round. */
  private static long perStep(long ofRound) {
    return Math.round((double) ofRound / CountedRequests.STEPS_PER_ROUND);
  }

  @Test
  void produce_and_fetch_stay_within_their_budgets() {
    BUDGETS.forEach(RequestBudgetIT::requireWithin);
  }

  @Test
  void a_planted_allocation_exceeds_the_budget_of_produce() {
    assertThatThrownBy(() -> requireWithin("planted-allocation", BUDGETS.get("produce-1k")))
        .hasMessageContaining("allocated bytes");
  }

  @Test
  void a_planted_system_call_exceeds_the_budget_of_produce() {
    assertThatThrownBy(() -> requireWithin("planted-call", BUDGETS.get("produce-1k")))
        .hasMessageContaining("system calls");
  }

  private static void requireWithin(String load, Cost budget) {
    Cost cost = COSTS.get(load);
    assertThat(cost.systemCalls).as("system calls of " + load).isBetween(1L, budget.systemCalls);
    assertThat(cost.bytes).as("allocated bytes of " + load).isBetween(1L, budget.bytes);
    assertThat(cost.clockReads).as("clock reads of " + load).isBetween(1L, budget.clockReads);
  }
}
