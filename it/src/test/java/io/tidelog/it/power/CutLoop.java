package io.tidelog.it.power;

import static io.tidelog.it.cluster.NumberProducer.PARTITIONS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.it.cluster.CountingLoad;
import io.tidelog.it.cluster.HealthWatch;
import io.tidelog.it.cluster.HealthWatch.Finding;
import io.tidelog.it.cluster.NumberProducer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.StringJoiner;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;

/**
 * Cuts the power of a {@link Site} under its applications, and checks what follows. After a cut it
 * only starts nodes and applications. A seed repeats the choices but not the timing.
 *
 * <p>Each dirty file is written back after 1 to 8 s, as Linux does after 30 s, so the files lose
 * tails of different ages. After a cut a synced canary must be there, and an unsynced one must be
 * gone. In a cluster, every third cut hits only one node. Torn sectors are left to {@code SimDisk}.
 * The shutdown ioctl would stop any other file system too, so {@code own_image.py} first checks
 * that the descriptor is on the loop device of the node's image. After each cut:
 *
 * <ul>
 *   <li>Each client makes progress within 60 s. It may restart once, after an error or after 35 s
 *       without progress.
 *   <li>No client reads an aborted record, and each registered schema keeps its id.
 *   <li>Health settles at no more than one additional finding, which is about offsets.
 *   <li>With {@code fsync}, or if one node of three lost power, no committed record or offset is
 *       lost. With {@code fsync}, health also has no finding, and no count or accepted record
 *       repeats.
 * </ul>
 */
final class CutLoop implements AutoCloseable {
  /** From the moment when the nodes are ready. */
  static final Duration LIMIT = Duration.ofSeconds(60);

  /** An application that has neither continued nor failed by then is restarted. */
  private static final Duration STALL_LIMIT = Duration.ofSeconds(35);

  private static final int MIN_RUN_MS = 3000;
  private static final int MAX_RUN_MS = 9000;

  /** In a cluster, one of this many cuts hits only one node. */
  private static final int PARTIAL_CUT_INTERVAL = 3;

  /** A group without members, which commits once before each cut. */
  private static final String IDLE_GROUP = "idle-group";

  private static final TopicPartition IDLE_PARTITION = new TopicPartition(CountingLoad.INPUT, 0);

  private static final Predicate<Finding> ANY = finding -> true;

  private final Site site;
  private final Random random;
  private final List<Application> applications = new ArrayList<>();
  private final List<Producing> producers = new ArrayList<>();

  /** They lose their power with the nodes. The others survive. */
  private final List<Producing> localProducers = new ArrayList<>();

  private final Set<String> lostRecords = new HashSet<>();
  private @Nullable Registering registering;
  private List<Finding> findings = List.of();

  CutLoop(Site site, Random random) {
    this.site = site;
    this.random = random;
  }

  static ConditionFactory withinLimit() {
    return await()
        .atMost(LIMIT)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(100))
        .pollInSameThread()
        .dontCatchUncaughtExceptions();
  }

  /** Starts the nodes and the applications, and waits until all work. */
  void start() throws Exception {
    site.create(random);
    String bootstrap = site.cluster.bootstrap();
    localProducers.add(javaProducer(bootstrap, "local-java", "local-java"));
    localProducers.add(librdkafkaProducer(bootstrap, "local-librdkafka"));
    producers.addAll(localProducers);
    producers.add(javaProducer(bootstrap, "remote-java", CountingLoad.INPUT));
    producers.add(librdkafkaProducer(bootstrap, "remote-librdkafka"));
    List<String> topics = producers.stream().map(producer -> producer.topic).toList();
    site.cluster
        .admin()
        .createTopics(
            Stream.concat(topics.stream(), Stream.of(CountingLoad.OUTPUT))
                .map(this::newTopic)
                .toList())
        .all()
        .get();
    applications.addAll(producers);
    applications.add(Consuming.javaGroup(bootstrap, topics, "classic"));
    applications.add(Consuming.javaGroup(bootstrap, topics, "consumer"));
    applications.add(Consuming.librdkafkaGroup(bootstrap, topics, site.root));
    applications.add(Consuming.shareGroup(site, topics));
    applications.add(Consuming.streams(bootstrap, site.root));
    if (site.setup.hasRegistry()) {
      registering = new Registering(site.registries());
      applications.add(registering);
    }
    applications.forEach(Application::start);
    Map<Application, BooleanSupplier> waiting = goals();
    awaitGoals(waiting, Instant.now().plus(LIMIT.multipliedBy(3)));
    assertThat(namesOf(waiting.keySet())).as("without progress before the first cut").isEmpty();
    awaitHealth(ANY, 0);
    applications.forEach(Application::takeFailures);
  }

  private Producing javaProducer(String bootstrap, String name, String topic) {
    return new Producing(
        name,
        topic,
        random.nextLong(),
        plan -> new NumberProducer.Java(bootstrap, topic, true, plan));
  }

  private Producing librdkafkaProducer(String bootstrap, String topic) {
    return new Producing(
        topic,
        topic,
        random.nextLong(),
        plan -> new NumberProducer.Librdkafka(bootstrap, topic, true, plan, site.root));
  }

  private NewTopic newTopic(String name) {
    return new NewTopic(name, PARTITIONS, (short) site.ids.size())
        .configs(Map.of("internal.segment.bytes", "8192"));
  }

  /** Makes one cut, and adds what happens to the line. */
  void cut(int number, StringJoiner line) throws Exception {
    boolean isPartial = site.ids.size() > 1 && number % PARTIAL_CUT_INTERVAL == 0;
    List<Integer> victims =
        isPartial ? List.of(site.ids.get(random.nextInt(site.ids.size()))) : site.ids;
    boolean flushesJournal = random.nextBoolean();
    Duration run = Duration.ofMillis(random.nextInt(MIN_RUN_MS, MAX_RUN_MS));
    withinLimit().pollDelay(run).until(() -> true);
    site.cluster
        .admin()
        .alterConsumerGroupOffsets(
            IDLE_GROUP, Map.of(IDLE_PARTITION, new OffsetAndMetadata(0, "cut " + number)))
        .all()
        .get();

    Instant cutAt = Instant.now();
    System.out.printf("%s Cut %d of nodes %s%n", cutAt, number, victims);
    Volume.Loss loss = site.cut(victims, flushesJournal);
    localProducers.forEach(Application::restart);
    line.add(
        "nodes %s lost the canary and %d bytes of %d segments"
            .formatted(victims, loss.bytes(), loss.files()));
    assertThat(site.hasFsync || loss.bytes() > 0).as("the cut has taken a tail").isTrue();
    site.start(victims);
    line.add("ready after %d s".formatted(secondsSince(cutAt)));

    awaitProgress(line);
    boolean mustKeepAll = site.hasFsync || isPartial;
    audit(number, mustKeepAll, line);
    Predicate<Finding> counted = mustKeepAll ? ANY : finding -> !isPurge(finding);
    awaitHealth(counted, site.hasFsync ? 0 : (int) findings.stream().filter(counted).count() + 1);
    line.add("findings " + findings.stream().map(Finding::kind).toList());
    applications.forEach(Application::assertNoViolation);
  }

  private void awaitProgress(StringJoiner line) {
    Instant readyAt = Instant.now();
    System.out.printf("%s The nodes are ready%n", readyAt);
    List<Application> failedEarlier = takeFailures();
    Map<Application, BooleanSupplier> waiting = goals();
    awaitGoals(waiting, readyAt.plus(STALL_LIMIT));
    List<Application> failed = takeFailures();
    List<Application> stalled = new ArrayList<>(waiting.keySet());
    if (stalled.stream().anyMatch(Producing.class::isInstance)) {
      // The consumers only wait for those producers.
      stalled.retainAll(producers);
    }
    stalled.removeAll(failed);
    stalled.forEach(Application::restart);
    awaitGoals(waiting, readyAt.plus(LIMIT));
    failed.addAll(takeFailures());
    addNames(line, "restarted during the outage", failedEarlier);
    addNames(line, "restarted after an error", failed);
    addNames(line, "restarted after a stall", stalled);
    assertThat(waiting)
        .withFailMessage(() ->
            "No progress within %d s: %s. Health has %s"
                .formatted(LIMIT.toSeconds(), namesOf(waiting.keySet()), health()))
        .isEmpty();
    line.add("all clients work %d s later".formatted(secondsSince(readyAt)));
    assertThat(namesOf(Stream.concat(failed.stream(), stalled.stream()).toList()))
        .as("the restarts since the nodes are ready")
        .doesNotHaveDuplicates();
  }

  /** Lists an application once for each of its failures since the last call. */
  private List<Application> takeFailures() {
    List<Application> failed = new ArrayList<>();
    for (Application application : applications) {
      failed.addAll(Collections.nCopies(application.takeFailures(), application));
    }
    return failed;
  }

  private Map<Application, BooleanSupplier> goals() {
    Map<Application, BooleanSupplier> goals = new LinkedHashMap<>();
    applications.forEach(application -> goals.put(application, application.progressFromNow()));
    return goals;
  }

  /** Removes the goals that are reached before the deadline. */
  private void awaitGoals(Map<Application, BooleanSupplier> goals, Instant deadline) {
    while (!goals.isEmpty() && Instant.now().isBefore(deadline)) {
      applications.forEach(Application::assertNoViolation);
      goals.values().removeIf(BooleanSupplier::getAsBoolean);
      LockSupport.parkNanos(Application.POLL.toNanos());
    }
  }

  private void audit(int number, boolean mustKeepAll, StringJoiner line) throws Exception {
    Set<String> lost = Audit.missingRecords(site.cluster.bootstrap(), producers);
    lost.removeAll(lostRecords);
    lostRecords.addAll(lost);
    line.add(lost.size() + " committed records lost");
    if (mustKeepAll) {
      assertThat(lost).as("the lost records").isEmpty();
      var offsets = site.cluster.admin().listConsumerGroupOffsets(IDLE_GROUP);
      assertThat(offsets.partitionsToOffsetAndMetadata().get().values())
          .as("the last offset commit")
          .extracting(OffsetAndMetadata::metadata)
          .containsExactly("cut " + number);
    }
    if (site.hasFsync) {
      Audit.assertCountsAreConsecutive(site.cluster.bootstrap());
    }
    if (registering != null) {
      line.add(registering.assertIdsAreKept() + " schema ids kept");
    }
  }

  /** Only reports of a loss may last. Nobody accepts them, so those of earlier cuts remain. */
  private void awaitHealth(Predicate<Finding> counted, int maxFindings) {
    withinLimit()
        .pollInterval(Duration.ofSeconds(2))
        .untilAsserted(() -> {
          findings = health();
          assertThat(findings)
              .as("the findings of health")
              .filteredOn(counted)
              .hasSizeLessThanOrEqualTo(maxFindings)
              .allMatch(finding -> finding.check().equals("offsets"), "reports a loss");
        });
  }

  /**
   * Streams purges its repartition topic up to the position that it had before the cut. That can
   * delete new records at reused offsets before it has read them, which is a true second finding.
   */
  private static boolean isPurge(Finding finding) {
    return finding.kind().equals("group-losing-records")
        && finding.detail().contains("-repartition has deleted");
  }

  /** The row of the groups names the application for a purge too. That is no further finding. */
  private static boolean repeatsPurge(Finding finding, List<Finding> all) {
    return finding.detail().startsWith("1 group with a problem: counting (records-deleted);")
        && all.stream().anyMatch(CutLoop::isPurge);
  }

  private List<Finding> health() {
    try (HealthWatch watch = HealthWatch.start(site.cluster.bootstrap())) {
      List<Finding> all = watch.remaining();
      return all.stream().filter(finding -> !repeatsPurge(finding, all)).toList();
    }
  }

  private static void addNames(StringJoiner line, String label, List<Application> applications) {
    if (!applications.isEmpty()) {
      line.add(label + " " + namesOf(applications).stream().distinct().toList());
    }
  }

  private static List<String> namesOf(Collection<Application> applications) {
    return applications.stream().map(application -> application.name).toList();
  }

  private static long secondsSince(Instant start) {
    return Duration.between(start, Instant.now()).toSeconds();
  }

  @Override
  public void close() {
    applications.forEach(Application::close);
    try {
      for (Application application : applications) {
        application.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
