package io.tidelog.bench.machine;

import io.tidelog.bench.result.Comparison;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Report;
import io.tidelog.bench.result.Sample;
import io.tidelog.bench.run.Checkout;
import io.tidelog.bench.run.Scratch;
import io.tidelog.bench.server.ConfiguredTidelog;
import io.tidelog.bench.server.KafkaServer;
import io.tidelog.testkit.device.HungRole;
import io.tidelog.testkit.device.SlowDevice;
import io.tidelog.testkit.device.TimedProducers;
import io.tidelog.testkit.device.TimedProducers.Client;
import io.tidelog.testkit.device.TimedProducers.Outcome;
import io.tidelog.testkit.device.TopicView;
import io.tidelog.testkit.device.Wait;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;
import org.jspecify.annotations.NullMarked;

/**
 * The device of one of three nodes hangs, in each {@link HungRole} in turn. Timeouts decide the
 * figures and the load is light, so Tidelog and Kafka run at the same time. The page cache takes
 * appends for some seconds after a device has hung. So one more load, "frozen", freezes a leader's
 * file system, which blocks the next append.
 *
 * <p>The {@link TimedProducers} write throughout, and their records are read back. Three busy
 * producers with acks=1 write up to 200 records a second each to the partition that the node leads,
 * or follows. Every 3 s of the hang, two Java producers and one of librdkafka start with the
 * addresses of all nodes, and write once to each partition.
 *
 * <p>The hand-over is the moment when a healthy node first reports a new leader, or for a follower
 * the ISRs without it. The wait after the hand-over is the longest that any of these clients waited
 * from then on. If there is no hand-over, the whole wait counts.
 */
@NullMarked
public final class HungDiskBench {
  /** Longer than the Java client's request timeout, and than Kafka keeps a follower in the ISR. */
  private static final Duration HANG = Duration.ofSeconds(40);

  private static final Duration TRIAL_HANG = Duration.ofSeconds(20);

  private static final Duration LIMIT = Duration.ofMinutes(2);

  private static final Figure REPLACED = Figure.of("until out of every ISR", "s").valueAtMost(15);
  private static final Figure BUSY = Figure.of("longest wait of busy acks=1 producers", "s");
  private static final Figure NEWCOMERS = Figure.of("longest wait of new clients", "s");
  private static final Figure AFTERWARDS =
      Figure.of("longest wait after the hand-over", "s").valueAtMost(5);
  private static final Figure REJOINED = Figure.of("until back in every ISR", "s");

  private record Load(String name, HungRole role, boolean freezes) {
    static final List<Load> ALL =
        List.of(
            new Load("frozen", HungRole.LEADER, true),
            new Load("leader", HungRole.LEADER, false),
            new Load("follower", HungRole.FOLLOWER, false),
            new Load("controller", HungRole.CONTROLLER, false));

    /** The freeze has a node of its own, because each further hang keeps a node away for longer. */
    int node(int activeController) {
      return freezes ? HungRole.next(role.node(activeController)) : role.node(activeController);
    }

    NewTopic topic(int node) {
      NewTopic ofRole = role.topic(node);
      return new NewTopic(name, ofRole.replicasAssignments()).configs(ofRole.configs());
    }

    void begin(SlowDevice device) throws IOException {
      if (freezes) {
        device.freeze();
      } else {
        device.hang();
      }
    }

    void end(SlowDevice device) throws IOException {
      if (freezes) {
        device.thaw();
      } else {
        device.resume();
      }
    }
  }

  private record Result(Sample figures, List<String> losses) {}

  private HungDiskBench() {}

  /** Measures, and returns the exit code. It is 1 if Tidelog loses an acknowledged record. */
  public static int run(List<String> words) throws Exception {
    List<String> names = new ArrayList<>(words);
    boolean isTrial = names.remove("try");
    List<String> known = Load.ALL.stream().map(Load::name).toList();
    if (!known.containsAll(names)) {
      System.err.println("the loads are " + known + ", got " + names);
      return 2;
    }
    if (names.isEmpty()) {
      names.addAll(isTrial ? known.subList(0, 1) : known);
    }
    Duration time = isTrial ? TRIAL_HANG : HANG;
    Report report =
        Report.begin(
            Checkout.JAVA, "a disk hangs for %d s, once in each load".formatted(time.toSeconds()));
    String classPath = System.getProperty("java.class.path");
    try (Scratch scratch = new Scratch();
        Devices ours = new Devices(scratch.folder("tidelog"), 3, SlowDevice.Speed.CLOUD);
        Devices theirs = new Devices(scratch.folder("kafka"), 3, SlowDevice.Speed.CLOUD);
        Brokers kafka =
            Brokers.start(
                node -> new KafkaServer(Checkout.JAVA, classPath, node),
                true,
                scratch.folder("kafka"));
        Brokers tidelog =
            Brokers.start(
                node -> new ConfiguredTidelog(Checkout.LAUNCHER, node),
                true,
                scratch.folder("tidelog"))) {
      kafka.create("warm-up", 3, Map.of());
      tidelog.create("warm-up", 3, Map.of());
      for (Load load : Load.ALL.stream().filter(each -> names.contains(each.name)).toList()) {
        FutureTask<Result> other = new FutureTask<>(() -> hang(kafka, theirs, load, time));
        new Thread(other, "kafka").start();
        try {
          compare(report, load.name, hang(tidelog, ours, load, time), other.get());
        } catch (Exception e) {
          report.failed(load.name, e);
          break;
        }
      }
    }
    if (!isTrial) {
      report.write(Checkout.RESULTS, "hung-disk");
    }
    return report.isWhole() ? 0 : 1;
  }

  private static void compare(Report report, String load, Result tidelog, Result kafka)
      throws IOException {
    List<Figure> figures =
        new ArrayList<>(List.of(REPLACED, BUSY, NEWCOMERS, AFTERWARDS, REJOINED));
    figures.addAll(1, Stream.of(Client.values()).map(HungDiskBench::longestWait).toList());
    for (Figure figure : figures) {
      report.add(
          new Comparison(
              load,
              figure,
              List.of(tidelog.figures.value(figure)),
              List.of(kafka.figures.value(figure))));
    }
    report.note("losses, " + load, "Tidelog " + tidelog.losses + ", Kafka " + kafka.losses);
    if (!tidelog.losses.isEmpty()) {
      throw new IOException("Tidelog lacks records: " + tidelog.losses);
    }
  }

  private static Figure longestWait(Client client) {
    String name =
        switch (client) {
          case JAVA -> "Java";
          case JAVA_ACKS_1 -> "Java with acks=1";
          case LIBRDKAFKA -> "librdkafka";
        };
    return Figure.of("longest wait of " + name, "s");
  }

  private static Result hang(Brokers brokers, Devices devices, Load load, Duration time)
      throws Exception {
    int node = load.node(brokers.admin().describeMetadataQuorum().quorumInfo().get().leaderId());
    NewTopic topic = load.topic(node);
    brokers.admin().createTopics(List.of(topic)).all().get();
    TopicView view = new TopicView(brokers.address(HungRole.next(node)), topic.name());
    secondsUntil(view::isInSync, LIMIT);
    Sample figures = new Sample();
    try (TimedProducers producers = new TimedProducers(brokers.bootstrap(), topic.name());
        HangClients others = new HangClients(brokers.bootstrap(), topic.name())) {
      producers.start();
      others.startBusyProducers(node - 1);
      pause(Duration.ofSeconds(3));
      load.begin(devices.of(node));
      long begunNs = System.nanoTime();
      long handOverNs;
      try {
        others.startNewcomers(time);
        Callable<Boolean> isHandedOver =
            () ->
                load.role == HungRole.FOLLOWER
                    ? view.isServedWithout(node)
                    : view.isLedWithout(node);
        double seconds = secondsUntil(isHandedOver, time);
        handOverNs = seconds < time.toSeconds() ? System.nanoTime() : begunNs;
        seconds += secondsUntil(() -> view.isServedWithout(node), restOf(time, begunNs));
        figures.with(REPLACED, seconds);
        pause(restOf(time, begunNs));
      } finally {
        load.end(devices.of(node));
      }
      figures.with(REJOINED, secondsUntil(view::isInSync, LIMIT));
      HangClients.Waits waits = others.finish();
      Function<Client, Outcome> outcomes = producers.finish();
      List<Wait> all =
          Stream.of(producers.waits(), waits.busy(), waits.newcomers())
              .flatMap(List::stream)
              .toList();
      figures
          .with(BUSY, seconds(Wait.longestAfter(begunNs, waits.busy())))
          .with(NEWCOMERS, seconds(Wait.longestAfter(begunNs, waits.newcomers())))
          .with(AFTERWARDS, seconds(Wait.longestAfter(handOverNs, all)));
      List<String> losses = new ArrayList<>();
      for (Client client : Client.values()) {
        Outcome outcome = outcomes.apply(client);
        figures.with(longestWait(client), seconds(outcome.longestWait()));
        if (!outcome.lost().isEmpty() || !outcome.errors().isEmpty()) {
          losses.add(
              "%s: %d acknowledged and %d rejected"
                  .formatted(client, outcome.lost().size(), outcome.errors().size()));
        }
      }
      return new Result(figures, losses);
    }
  }

  private static double seconds(Duration time) {
    return time.toMillis() / 1e3;
  }

  private static Duration restOf(Duration time, long begunNs) {
    return Duration.ofNanos(Math.max(0, time.toNanos() - (System.nanoTime() - begunNs)));
  }

  /** Gives up at the limit, which is then the result. */
  private static double secondsUntil(Callable<Boolean> condition, Duration limit) throws Exception {
    long begunNs = System.nanoTime();
    while (System.nanoTime() - begunNs < limit.toNanos() && !condition.call()) {
      LockSupport.parkNanos(Duration.ofMillis(200).toNanos());
    }
    return Math.min(System.nanoTime() - begunNs, limit.toNanos()) / 1e9;
  }

  private static void pause(Duration time) throws Exception {
    secondsUntil(() -> false, time);
  }
}
