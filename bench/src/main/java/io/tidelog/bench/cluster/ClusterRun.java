package io.tidelog.bench.cluster;

import io.tidelog.bench.cluster.Clients.Work;
import io.tidelog.bench.cluster.ClusterLoad.Kind;
import io.tidelog.bench.cluster.ClusterResults.Measured;
import io.tidelog.bench.cluster.Contenders.Broker;
import io.tidelog.bench.cluster.Contenders.Contender;
import io.tidelog.bench.profile.DiskWork;
import io.tidelog.bench.profile.Profiler;
import io.tidelog.bench.profile.SystemCalls;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Sample;
import io.tidelog.bench.run.Scratch;
import io.tidelog.bench.server.Durability;
import io.tidelog.bench.server.Meter;
import io.tidelog.bench.server.Usage;
import io.tidelog.bench.wire.Pause;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Runs loads on one cluster, one after the other, and takes a sample of each. */
final class ClusterRun {
  static final Figure IDLE_CPU = Figure.of("CPU", "% of a core");
  static final Figure RECORD_CPU = Figure.of("CPU", "us/record");

  private static final Figure KERNEL = Figure.of("in the kernel", "% of CPU");
  private static final Figure COMPILERS = Figure.of("compilers", "% of a core");
  private static final Figure MEMORY = Figure.of("resident per node", "MiB");
  private static final int LARGE_MACHINE = 16;
  private static final int MANY_PARTITIONS = 10_000;
  private static final long COPY_BYTES = 4L << 30;

  private final Cluster cluster;
  private final Contender contender;
  private final ClusterOptions options;
  private final ClusterResults results;
  private final Shapes shapes;
  private final IdlePartitions idlePartitions;
  private final List<Profiler> profilers = new ArrayList<>();

  /** The number of the samples that are taken now. Those of the peer have the same. */
  private int pair;

  ClusterRun(
      Cluster cluster,
      Contender contender,
      int ordinal,
      ClusterOptions options,
      ClusterResults results) {
    this.cluster = cluster;
    this.contender = contender;
    this.pair = (ordinal - 1) * options.rounds + 1;
    this.options = options;
    this.results = results;
    this.shapes = new Shapes(cluster, options.speed);
    this.idlePartitions = new IdlePartitions(cluster);
  }

  /** A load that fails is reported, and the next one runs if the cluster is intact. */
  void run(List<ClusterLoad> loads, Scratch scratch) throws Exception {
    cluster.awaitNodes();
    if (options.profiles && contender.broker() == Broker.TIDELOG) {
      for (long pid : cluster.nodes().pids()) {
        profilers.add(Profiler.create(pid, scratch.newFolder()));
      }
    }
    if (options.warmUp > 0) {
      Set<Kind> kinds = loads.stream().map(ClusterLoad::kind).collect(Collectors.toSet());
      results.note(
          "warm-up of " + contender.label(),
          WarmUp.run(cluster, shapes.warmUp(kinds), options.warmUp));
    }
    for (int round = 0; round < options.rounds; round++, pair++) {
      for (ClusterLoad load : loads) {
        try {
          run(load, scratch);
        } catch (Exception e) {
          results.failed(contender, pair, load.name(), e);
          cluster.awaitAllInSync();
        }
      }
    }
  }

  private void run(ClusterLoad load, Scratch scratch) throws Exception {
    String name = load.name();
    int count = load.count().orElse(0);
    switch (load.kind()) {
      case IDLE -> measure(name, new NoClients(), aimedWithoutSyncs(IDLE_CPU, 0.25));
      case STEADY -> measure(name, shapes.steady(), recordsAim());
      case KEYED ->
          measure(name, shapes.keyed(load.count()), count == 0 ? recordsAim() : RECORD_CPU);
      case KEYED_HIGHEST ->
          measure(name, shapes.keyedHighest(load.count(), options.backlog), RECORD_CPU);
      case BULK -> measure(name, shapes.bulk(), RECORD_CPU);
      case SINGLE -> measure(name, shapes.single(), aimed(RECORD_CPU, 0.33, 0.5));
      case HIGHEST -> measure(name, shapes.highest(), RECORD_CPU);
      case FANOUT -> measure(name, shapes.fanout(count), RECORD_CPU);
      case WAITERS -> measure(name, shapes.waiters(count), Figure.of("CPU", "us/fetch"));
      case GROUPS ->
          measure(
              name, shapes.groups(count), aimedWithoutSyncs(Figure.of("CPU", "us/request"), 0.33));
      case TRANSACTIONS ->
          measure(
              name,
              shapes.transactions(load.count()),
              aimed(Figure.of("CPU", "us/transaction"), 0.33, 0.45));
      case PARTITIONS -> {
        grow(count);
        // The busy load comes first, so that nothing of the creation is left in the idle window.
        measure(name + "-busy", shapes.single(), RECORD_CPU);
        Figure idle = count == MANY_PARTITIONS ? IDLE_CPU.valueAtMost(3) : IDLE_CPU;
        measure(name + "-idle", new NoClients(), idle);
      }
      case GROW -> grow(count);
      case COPY ->
          keep(name, ReplicaCopy.besideBareCopy(cluster, scratch.newFolder(), copyBytes()));
      case ROLLING -> keep(withPartitions(name), new Outages(cluster).rolling());
      case FAILOVER -> keep(withPartitions(name), new Outages(cluster).failover(false));
      case FAILOVER_CONTROLLER -> keep(withPartitions(name), new Outages(cluster).failover(true));
    }
  }

  /** The aims for CPU hold for plaintext and the machine's own processors and disk. */
  private Figure aimed(Figure cpu, double ofPageCache, double ofFsync) {
    return options.suffix().isEmpty() ? cpu.atMost(syncs() ? ofFsync : ofPageCache) : cpu;
  }

  private Figure aimedWithoutSyncs(Figure cpu, double ratio) {
    return syncs() ? cpu : aimed(cpu, ratio, ratio);
  }

  private Figure recordsAim() {
    return options.usesTls && !syncs() ? RECORD_CPU.atMost(0.4) : aimed(RECORD_CPU, 0.33, 0.5);
  }

  private boolean syncs() {
    return contender.mode() == Durability.FSYNC;
  }

  private long copyBytes() {
    return (long) (COPY_BYTES * options.speed);
  }

  private String withPartitions(String name) {
    return idlePartitions.count() == 0 ? name : name + "-" + idlePartitions.count();
  }

  private void grow(int count) throws Exception {
    int added = count - idlePartitions.count();
    if (added > 0) {
      Meter meter = new Meter(cluster.nodes().pids());
      idlePartitions.growTo(count);
      keep(
          "grow-" + count,
          new Sample()
              .with(Figure.of("time", "ms/partition"), meter.seconds() * 1e3 / added)
              .with(
                  Figure.of("CPU", "ms/partition"),
                  meter.read().withoutCompilers().cpuSeconds() * 1e3 / added));
    }
  }

  private void keep(String load, Sample sample) throws IOException {
    results.add(new Measured(load, contender, pair, sample, List.of(), ""));
  }

  private void measure(String load, Clients clients, Figure cpu) throws Exception {
    boolean isIdle = clients instanceof NoClients;
    double seconds = isIdle ? options.idleWindow : options.window;
    Work work;
    Usage usage;
    Sample sample = new Sample();
    try (clients) {
      clients.start();
      sleep(options.settle);
      Usage all;
      Sample ofDisk;
      try (DiskWork disk = new DiskWork(cluster.nodes().dataDirectories())) {
        // Reading the threads takes a while. It has the same place at both ends of the window.
        clients.take();
        Meter meter = new Meter(cluster.nodes().pids());
        sleep(seconds);
        work = clients.take();
        all = meter.read();
        ofDisk = disk.stop();
      }
      usage = all.withoutCompilers();
      if (work.units() == 0) {
        throw new IOException("the clients completed nothing in " + seconds + " s");
      }
      String unit = clients.unit();
      sample
          .with(cpu, usage.cpuSeconds() * (isIdle ? 100 : 1e6) / work.units())
          .with(KERNEL, 100 * usage.kernelSeconds() / usage.cpuSeconds())
          .with(busiest(unit), usage.busiestSeconds() * 1e6 / work.units())
          .with(COMPILERS, 100 * all.compilerSeconds() / work.window().seconds)
          .with(MEMORY, cluster.nodes().residentMiB())
          .with(Figure.of("voluntary switches", "per " + unit), usage.switches() / work.units())
          .withAll(ofDisk);
      if ((pair - 1) % options.rounds == 0) {
        // An idle node's calls follow its timers, the longest frequent one of which takes 5 s.
        countSystemCalls(clients, isIdle ? Math.min(5, seconds) : Math.min(2, seconds / 4), sample);
      }
      profile(load);
    }
    List<String> faults = new ArrayList<>(work.window().faults);
    if (!cluster.areAllInSync()) {
      faults.add("a replica has left the ISR");
    }
    sample.withAll(work.window().sample);
    if (options.usesVolume && syncs() && load.equals("keyed-highest")) {
      sample.with(Traffic.THROUGHPUT.atLeast(10), sample.value(Traffic.THROUGHPUT));
    }
    results.add(new Measured(load, contender, pair, sample, faults, usage.largestShares()));
  }

  private Figure busiest(String unit) {
    Figure figure = Figure.of("busiest thread", "us/" + unit);
    boolean hasAim =
        options.processors.orElse(1) >= LARGE_MACHINE
            && Set.of("record", "transaction").contains(unit);
    return hasAim ? figure.atMost(0.5) : figure;
  }

  /** In a window of their own, because counting costs CPU. */
  private void countSystemCalls(Clients clients, double seconds, Sample sample) throws Exception {
    Optional<SystemCalls> counter = SystemCalls.start(cluster.nodes().pids());
    if (counter.isEmpty()) {
      results.noteOnce("system calls", "not counted; that needs perf and its tracepoints");
      return;
    }
    clients.take();
    sleep(seconds);
    double units = clients.take().units();
    long calls = counter.get().stop();
    if (units > 0) {
      sample.with(Figure.of("system calls", "per " + clients.unit()), calls / units);
    }
  }

  private void profile(String load) throws Exception {
    if (!profilers.isEmpty()) {
      for (Profiler profiler : profilers) {
        profiler.startByThread();
      }
      sleep(options.window);
      results.addProfile(load, contender, profilers);
    }
  }

  static void sleep(double seconds) throws InterruptedException {
    Pause.millis(Math.round(seconds * 1000));
  }
}
