package io.tidelog.it.hostile;

import static io.tidelog.it.hostile.Extremes.pick;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.it.hostile.Crowd.Habit;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Runs the visits, the crowd and the bystanders against nodes at the same time, and collects what
 * went wrong. It lasts until every case and habit has had its turn, and at least for its duration.
 * The seed fixes the requests and the waves, but not how the threads interleave.
 */
final class HostileRun {
  private static final int SENDERS = 6;

  /** How long the last cases and rounds may take. */
  private static final Duration GRACE = Duration.ofMinutes(5);

  private interface Round {
    void run(int number) throws Exception;
  }

  /** A further generator. */
  interface Sender {
    void round(int number, SplittableRandom random) throws Exception;
  }

  private record Further(String name, int leastRounds, Sender sender) {}

  private final List<Further> further = new ArrayList<>();
  private final Nodes nodes;
  private final long seed;
  private final Duration duration;
  private final List<Habit> habits;
  private final List<Case> cases = new ArrayList<>();
  private final Queue<String> faults = new ConcurrentLinkedQueue<>();
  private final Map<String, AtomicInteger> rounds = new ConcurrentHashMap<>();
  private final CountDownLatch end = new CountDownLatch(1);
  private final AtomicInteger nextVisit = new AtomicInteger();
  private Visits visits;
  private Crowd crowd;
  private String lastSent = "";

  /** Takes the advertised APIs whose names match the regular expression. */
  HostileRun(Nodes nodes, long seed, Duration duration, String apis, List<Habit> habits)
      throws IOException {
    this.nodes = nodes;
    this.seed = seed;
    this.duration = duration;
    this.habits = habits;
    addAdvertised(false);
    if (nodes.isCluster()) {
      addAdvertised(true);
    }
    cases.removeIf(one -> !one.api().name.matches(apis));
    Collections.shuffle(cases, new Random(seed));
  }

  private void addAdvertised(boolean isController) throws IOException {
    Nodes.Node node = nodes.all().get(0);
    try (Wire wire =
        new Wire(isController ? node.controller() : node.broker(), 0, Wire.PATIENT_MS)) {
      ApiVersionsResponseData response =
          (ApiVersionsResponseData)
              wire.call(new ApiVersionsRequestData(), 0, Wire.PATIENT_MS).data();
      assertThat(response.apiKeys().size()).as("advertised APIs").isGreaterThan(20);
      for (ApiVersionsResponseData.ApiVersion range : response.apiKeys()) {
        ApiKeys api = ApiKeys.forId(range.apiKey());
        // Produce advertises versions that no longer have a schema.
        for (short version : api.allVersions()) {
          if (version >= range.minVersion() && version <= range.maxVersion()) {
            cases.add(new Case(isController, api, version, Nodes.USER));
            cases.add(new Case(isController, api, version, Nodes.GUEST));
          }
        }
      }
    }
  }

  /** Adds a generator with a thread of its own. */
  void add(String name, int leastRounds, Sender sender) {
    further.add(new Further(name, leastRounds, sender));
  }

  /** Returns the faults, or none if the nodes have passed. */
  List<String> run() throws Exception {
    long start = System.nanoTime();
    try (Bystanders bystanders = new Bystanders(nodes)) {
      Uuid topicId = bystanders.prepare();
      bystanders.steadyClient(0);
      long epoch = nodes.isCluster() ? bystanders.quorumEpoch() : 0;
      try (Crowd opened = new Crowd(nodes, topicId)) {
        crowd = opened;
        visits = new Visits(nodes, topicId, crowd);
        attack(bystanders);
        if (!faults.isEmpty() && nodes.exits().isEmpty()) {
          nodes.dumpThreads();
        }
      }
      if (faults.isEmpty() && nodes.isCluster() && bystanders.quorumEpoch() != epoch) {
        faults.add("The controllers held an election");
      }
    }
    List<String> all = new ArrayList<>(nodes.exits());
    all.addAll(faults);
    for (Nodes.Node node : nodes.all()) {
      all.addAll(
          LogCheck.faultsOf(nodes.logFile(node), Duration.ofNanos(System.nanoTime() - start)));
    }
    return all;
  }

  private void attack(Bystanders bystanders) throws InterruptedException {
    ExecutorService threads = Executors.newCachedThreadPool();
    Map<String, Round> served =
        Map.of(
            "the steady client", bystanders::steadyClient,
            "a new client", bystanders::newClient,
            "the administrator", bystanders::administrator,
            "/healthz", bystanders::healthCheck);
    try {
      served.forEach((name, round) -> repeat(threads, name, 300, round));
      repeat(threads, "the crowd", duration.isZero() ? 0 : 1_000, this::wave);
      repeat(threads, "the slow readers", 200, round -> crowd.readALittle());
      for (int i = 0; i < SENDERS; i++) {
        repeat(threads, "sender " + i, 0, round -> visit());
      }
      for (Further one : further) {
        repeat(threads, one.name, 0, round -> one.sender.round(round, randomOf(2, round)));
      }
      long start = System.nanoTime();
      awaitOrFail(
          duration.plus(GRACE),
          "Not every case and habit had its turn",
          () ->
              System.nanoTime() - start >= duration.toNanos()
                  && visits.covered().size() == cases.size()
                  && further.stream().allMatch(one -> rounds.get(one.name).get() >= one.leastRounds)
                  && rounds.get("the crowd").get() >= firstWaves());
      // Each bystander has a whole round in the state that all of this has left.
      Map<String, Integer> before = new TreeMap<>();
      served.keySet().forEach(name -> before.put(name, rounds.get(name).get()));
      awaitOrFail(
          GRACE,
          "A bystander did not finish",
          () -> before.keySet().stream().allMatch(n -> rounds.get(n).get() >= before.get(n) + 2));
    } finally {
      lastSent =
          "The last wave: %s%nThe last requests:%n  %s"
              .formatted(crowd.lastWave(), String.join("\n  ", visits.lastRequests()));
      end.countDown();
      threads.shutdownNow();
      assertThat(threads.awaitTermination(2, MINUTES)).as("the threads have ended").isTrue();
    }
  }

  private void awaitOrFail(Duration limit, String fault, BooleanSupplier isDone)
      throws InterruptedException {
    long start = System.nanoTime();
    while (!isDone.getAsBoolean() && nodes.exits().isEmpty() && !end.await(20, MILLISECONDS)) {
      if (System.nanoTime() - start > limit.toNanos()) {
        faults.add(fault + ": " + summary());
        end.countDown();
      }
    }
  }

  /** Runs rounds in a thread until the run ends. A round that fails ends the run. */
  private void repeat(ExecutorService threads, String name, int pauseMs, Round round) {
    AtomicInteger done = new AtomicInteger();
    rounds.put(name, done);
    threads.execute(() -> {
      try {
        do {
          round.run(done.get() + 1);
          done.incrementAndGet();
        } while (!end.await(pauseMs, MILLISECONDS));
      } catch (Exception | AssertionError | OutOfMemoryError e) {
        if (end.getCount() > 0) {
          faults.add("Round %d of %s failed: %s".formatted(done.get() + 1, name, e));
          end.countDown();
        }
      }
    });
  }

  private SplittableRandom randomOf(int stream, int number) {
    return new SplittableRandom(new SplittableRandom(seed + stream).nextLong() + number);
  }

  private void visit() {
    int number = nextVisit.getAndIncrement();
    Case next = cases.get(number % cases.size());
    SplittableRandom random = randomOf(0, number);
    if (number < cases.size()) {
      visits.visit(next, random.nextLong(), next.user().equals(Nodes.USER) ? 2 : 1, 0);
    } else if (!duration.isZero()) {
      visits.visit(next, random.nextLong(), 4, random.nextInt(30) == 0 ? 2_000 : 0);
    } else {
      // A sample only repeats the cases whose connection the node has closed too early.
      cases.stream()
          .filter(one -> !visits.covered().contains(one))
          .findAny()
          .ifPresentOrElse(one -> visits.visit(one, random.nextLong(), 1, 0), this::awaitEnd);
    }
  }

  private void awaitEnd() {
    try {
      end.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Each habit on each kind of listener. */
  private int firstWaves() {
    return habits.size() * (nodes.isCluster() ? 2 : 1);
  }

  private void wave(int round) {
    SplittableRandom random = randomOf(1, round);
    if (round <= firstWaves()) {
      int kinds = firstWaves() / habits.size();
      Duration limit = Duration.ofMillis(duration.isZero() ? 1_000 / kinds : 10_000);
      crowd.wave(
          habits.get((round - 1) / kinds),
          (round - 1) % kinds == 1,
          random.nextLong(),
          limit.toNanos());
    } else if (duration.isZero()) {
      awaitEnd();
    } else {
      boolean isController = nodes.isCluster() && random.nextBoolean();
      crowd.wave(
          pick(random, habits), isController, random.nextLong(), Duration.ofSeconds(10).toNanos());
    }
  }

  List<Case> cases() {
    return cases;
  }

  Visits visits() {
    return visits;
  }

  Crowd crowd() {
    return crowd;
  }

  /** What was sent shortly before the run ended. */
  String lastSent() {
    return lastSent;
  }

  String summary() {
    return "%d of %d cases, %d requests, connections %s, rounds %s"
        .formatted(
            visits.covered().size(),
            cases.size(),
            visits.requests(),
            crowd.opened(),
            new TreeMap<>(rounds));
  }
}
