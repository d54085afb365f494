package io.tidelog.bench.console;

import io.tidelog.bench.load.Serving;
import io.tidelog.bench.result.Comparison;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Report;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.run.Scratch;
import io.tidelog.bench.wire.Payload;
import io.tidelog.bench.wire.Pipeline;
import io.tidelog.bench.wire.ProduceWork;
import io.tidelog.bench.wire.Topic;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.HdrHistogram.Histogram;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * The response times of a scrape and of the pages' API calls with 10,000 partitions, a group that
 * has committed all of them, and a segment of 1 GiB. Each is compared with the same broker before
 * it grew. The first requests of that baseline include class loading.
 */
final class LargeBroker {
  private static final String WIDE = "wide";
  private static final String LONG = "long";
  private static final String GROUP = "readers";
  private static final int REQUESTS = 5;
  private static final int PARTITIONS_AT_ONCE = 2_500;
  private static final int DEPTH = 32;
  private static final Duration NO_TIME_LIMIT = Duration.ofMinutes(10);
  private static final Figure SLOWEST =
      Figure.of("slowest response", "ms").besideBaseline().valueAtMost(1000);
  private static final Figure P99 = Figure.of("produce p99", "us").besideBaseline();
  private static final Figure MAX = Figure.of("slowest produce", "ms").besideBaseline();

  private final TidelogWithConsole console;
  private final Report report;
  private final int partitions;
  private final long segmentBytes;
  private final int bystanderPairs;
  private final MemoryRecords batch = Payload.KIB_16.batch();

  LargeBroker(TidelogWithConsole console, boolean isTrial, Report report) {
    this.console = console;
    this.report = report;
    this.partitions = isTrial ? 50 : 10_000;
    this.segmentBytes = isTrial ? 1 << 20 : 1 << 30;
    this.bystanderPairs = isTrial ? 1 : 3;
  }

  /** The paths by row name, for a segment that holds so many batches. */
  private static Map<String, String> paths(long batches) {
    String log = "/api/topics/" + LONG + "/partitions/0";
    long middle = batches / 2 * Payload.KIB_16.records();
    Map<String, String> paths = new LinkedHashMap<>();
    paths.put("scrape", "/metrics");
    paths.put("readyz", "/readyz");
    paths.put("overview", "/api/overview");
    paths.put("traffic", "/api/broker/traffic");
    paths.put("broker", "/api/broker");
    paths.put("topics", "/api/topics");
    paths.put("topic", "/api/topics/" + WIDE);
    paths.put("partitions", "/api/topics/" + WIDE + "/partitions");
    paths.put("configs", "/api/topics/" + WIDE + "/configs");
    paths.put("records-wide", "/api/topics/" + WIDE + "/records");
    paths.put("records-long", "/api/topics/" + LONG + "/records");
    paths.put("groups", "/api/groups");
    paths.put("group", "/api/group?id=" + GROUP);
    paths.put("transactions", "/api/transactions");
    paths.put("open-txns", "/api/transactions/open");
    paths.put("log", log + "/log");
    paths.put("batches", log + "/batches?segment=0&position=0");
    paths.put("lookup", log + "/lookup?offset=" + middle);
    paths.put("batch", log + "/batch?offset=" + middle);
    return paths;
  }

  void measure() throws Exception {
    try (Scratch scratch = new Scratch();
        Serving serving = Serving.start(console, scratch.folder("large"), Plan.FULL);
        Admin admin =
            Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + serving.server().port()))) {
      console.awaitConsole();
      int port = serving.server().port();
      Topic wide = Topic.create(port, WIDE, 1, Map.of());
      Topic oneSegment = Topic.create(port, LONG, 1, Map.of());
      append(serving, ProduceWork.inTurn(wide, Payload.ONE_KIB.batch()), 1);
      append(serving, ProduceWork.inTurn(oneSegment, batch), 1);
      commit(admin, 0, 1);
      Map<String, Double> small = slowest(paths(1));

      grow(admin);
      Topic grown = new Topic(port, WIDE, wide.id(), partitions);
      append(serving, ProduceWork.inTurn(grown, Payload.ONE_KIB.batch()), partitions);
      long batches = segmentBytes / batch.sizeInBytes();
      append(serving, ProduceWork.inTurn(oneSegment, batch), batches - 1);
      slowest(paths(batches))
          .forEach((name, ms) ->
              report.add(
                  new Comparison("large-" + name, SLOWEST, List.of(ms), List.of(small.get(name)))));
      measureBystander(serving, List.copyOf(paths(batches).values()));
    }
  }

  private void grow(Admin admin) throws Exception {
    for (int count = 1; count < partitions; ) {
      int next = Math.min(partitions, count + PARTITIONS_AT_ONCE);
      admin.createPartitions(Map.of(WIDE, NewPartitions.increaseTo(next))).all().get();
      commit(admin, count, next);
      count = next;
    }
  }

  private static void commit(Admin admin, int from, int to) throws Exception {
    Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
    for (int partition = from; partition < to; partition++) {
      offsets.put(new TopicPartition(WIDE, partition), new OffsetAndMetadata(0));
    }
    admin.alterConsumerGroupOffsets(GROUP, offsets).all().get();
  }

  private static void append(Serving serving, ProduceWork work, long requests) throws IOException {
    new Pipeline(serving.connect(1), work, DEPTH).run(NO_TIME_LIMIT, requests);
  }

  private Map<String, Double> slowest(Map<String, String> paths) throws IOException {
    Map<String, Double> slowest = new LinkedHashMap<>();
    for (Map.Entry<String, String> path : paths.entrySet()) {
      for (int i = 0; i < REQUESTS; i++) {
        slowest.merge(path.getKey(), console.get(path.getValue()), Math::max);
      }
    }
    return slowest;
  }

  /** One producer with one request in flight, while all paths are requested without a pause. */
  @SuppressWarnings("try") // The poller works in the background.
  private void measureBystander(Serving serving, List<String> paths) throws Exception {
    Topic topic = serving.topic(1);
    List<Histogram> busy = new ArrayList<>();
    List<Histogram> quiet = new ArrayList<>();
    produceOneByOne(serving, topic);
    for (int pair = 0; pair < bystanderPairs; pair++) {
      quiet.add(produceOneByOne(serving, topic));
      try (Poller pages = new Poller(console, paths, Duration.ofNanos(1))) {
        busy.add(produceOneByOne(serving, topic));
      }
    }
    report.add(new Comparison("large-bystander", P99, at(99, 1e3, busy), at(99, 1e3, quiet)));
    report.add(new Comparison("large-bystander", MAX, at(100, 1e6, busy), at(100, 1e6, quiet)));
  }

  private Histogram produceOneByOne(Serving serving, Topic topic) throws IOException {
    Duration span = Duration.ofMillis(bystanderPairs == 1 ? 200 : 2_000);
    ProduceWork work = ProduceWork.inTurn(topic, Payload.ONE_KIB.batch());
    return new Pipeline(serving.connect(1), work, 1).run(span, Long.MAX_VALUE).latenciesNs();
  }

  private static List<Double> at(double percentile, double unitNs, List<Histogram> samples) {
    return samples.stream().map(each -> each.getValueAtPercentile(percentile) / unitNs).toList();
  }
}
