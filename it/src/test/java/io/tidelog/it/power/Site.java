package io.tidelog.it.power;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.it.cluster.ProcessCluster;
import io.tidelog.it.cluster.ProcessCluster.Program;
import io.tidelog.testkit.Ports;
import io.tidelog.testkit.TestDurability;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The nodes of a {@link Setup}, each on its own {@link Volume}. The backup keeps its power. */
final class Site implements AutoCloseable {
  private static final double MAX_DIRTY_SECONDS = 8;

  final Path root;
  final Setup setup;
  final boolean hasFsync;
  final List<Integer> ids;
  final ProcessCluster cluster;

  private final Program program;
  private final Map<Integer, Volume> volumes = new TreeMap<>();
  private final Map<Integer, String> registries = new TreeMap<>();

  /** Starts nothing. */
  Site(Path root, Setup setup, Program program, boolean hasFsync) {
    this.root = root;
    this.setup = setup;
    this.program = program;
    this.hasFsync = hasFsync;
    ids = IntStream.rangeClosed(1, setup.nodes()).boxed().toList();
    String replicas = Integer.toString(setup.nodes());
    String minIsr = Integer.toString(Math.min(2, setup.nodes()));
    cluster =
        new ProcessCluster(
            root,
            setup.nodes(),
            Map.of(
                "tidelog.cluster.enable",
                Boolean.toString(setup.nodes() > 1),
                TestDurability.NAME,
                hasFsync ? TestDurability.UNSET : "page-cache",
                "auto.create.topics.enable",
                "false",
                "default.replication.factor",
                replicas,
                "min.insync.replicas",
                minIsr,
                "share.coordinator.state.topic.num.partitions",
                "1",
                "share.coordinator.state.topic.replication.factor",
                replicas,
                "share.coordinator.state.topic.min.isr",
                minIsr));
  }

  /** Creates the volumes and starts all nodes. */
  void create(Random random) throws Exception {
    for (int id : ids) {
      Path mount = root.resolve("volume-" + id);
      volumes.put(id, new Volume(mount, setup.fileSystem(), random.nextLong(), MAX_DIRTY_SECONDS));
      Files.createSymbolicLink(cluster.directory(id), volumes.get(id).data());
      registries.put(id, "127.0.0.1:" + Ports.free());
    }
    start(ids);
    if (ids.size() > 1) {
      CutLoop.withinLimit()
          .untilAsserted(() ->
              assertThat(cluster.admin().describeMetadataQuorum().quorumInfo().get().voters())
                  .hasSameSizeAs(ids));
    }
  }

  /** Returns when these nodes are ready. */
  void start(List<Integer> stopped) throws Exception {
    for (int id : stopped) {
      cluster.launch(program, id, settingsOf(id), List.of());
    }
    for (int id : stopped) {
      cluster.awaitReady(id);
    }
  }

  private Map<String, String> settingsOf(int id) {
    Map<String, String> settings = cluster.settingsOf(id);
    settings.put("log.dirs", volumes.get(id).data().toString());
    if (program != Program.KAFKA && ids.size() > 1) {
      // The dynamic quorum that tidelog init sets up.
      settings.remove("controller.quorum.voters");
      settings.put("controller.quorum.auto.join.enable", "true");
      settings.put(
          "controller.quorum.bootstrap.servers",
          ids.stream().map(cluster::controllerAddress).collect(Collectors.joining(",")));
    }
    if (hasFsync && program != Program.TIDELOG) {
      settings.putAll(
          program == Program.KAFKA
              ? Map.of("log.flush.interval.messages", "1")
              : Map.of("tidelog.durability", "fsync"));
    }
    if (setup.hasBackup()) {
      settings.put("tidelog.backup.location", "file://" + root.resolve("backup"));
      // Shortened as much as the write-back is, so that the backup has a part of each lost tail.
      settings.put("tidelog.backup.interval.ms", "2000");
    }
    if (setup.hasRegistry()) {
      settings.put("tidelog.registry.address", registries.get(id));
    }
    return settings;
  }

  List<String> registries() {
    return List.copyOf(registries.values());
  }

  /** Cuts the power of these nodes at once, and mounts their volumes again. */
  Volume.Loss cut(List<Integer> victims, boolean flushesJournal) throws Exception {
    if (victims.equals(ids)) {
      cluster.killAll();
    } else {
      for (int id : victims) {
        cluster.kill(id);
      }
    }
    for (int id : victims) {
      volumes.get(id).cut(flushesJournal);
    }
    Volume.Loss loss = new Volume.Loss(0, 0);
    for (int id : victims) {
      loss = loss.plus(volumes.get(id).awaitMounted());
    }
    return loss;
  }

  @Override
  public void close() throws IOException {
    cluster.close();
    for (Volume volume : volumes.values()) {
      volume.close();
    }
  }
}
