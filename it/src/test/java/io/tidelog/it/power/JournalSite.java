package io.tidelog.it.power;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.NioDisk;
import io.tidelog.it.cluster.ProcessCluster;
import io.tidelog.it.cluster.ProcessCluster.Program;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.journal.JournalContents;
import io.tidelog.storage.journal.JournalFiles;
import io.tidelog.testkit.TestDurability;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;

/**
 * One or two nodes, each with two data directories on {@link Volume}s of their own. Node 1 is the
 * controller. Startup is most of what a cut costs, so the nodes use class archives.
 */
final class JournalSite implements AutoCloseable {
  private static final Disk DISK = new NioDisk();
  private static final int DIRECTORIES_PER_NODE = 2;
  private static final int MIN_ROUND_BYTES = 4096;

  /** The nodes run for a second or two between cuts. */
  private static final double MAX_DIRTY_SECONDS = 2;

  /** Those that this JVM has had created, so none is of an earlier build. */
  private static final Set<Path> ARCHIVES = new HashSet<>();

  final List<Integer> ids;
  final ProcessCluster cluster;

  private final Path root;
  private final Map<Integer, List<Volume>> volumes = new TreeMap<>();
  private final Map<Integer, Integer> takenLogChars = new TreeMap<>();
  private int journalFileBytes;

  /** Starts nothing. */
  JournalSite(Path root, int nodes) {
    this.root = root;
    ids = IntStream.rangeClosed(1, nodes).boxed().toList();
    Map<String, String> settings =
        Map.of(
            "tidelog.cluster.enable",
            Boolean.toString(nodes > 1),
            TestDurability.NAME,
            TestDurability.UNSET,
            "auto.create.topics.enable",
            "false",
            "min.insync.replicas",
            Integer.toString(nodes),
            "log.cleaner.backoff.ms",
            "200",
            "log.retention.check.interval.ms",
            "300",
            "log.segment.delete.delay.ms",
            "300",
            "broker.session.timeout.ms",
            "3000",
            "broker.heartbeat.interval.ms",
            "100",
            "replica.fetch.backoff.ms",
            "20");
    cluster =
        new ProcessCluster(root, 1, settings) {
          @Override
          protected String classPath(Program program) {
            return Path.of("../cli/target/tidelog.jar").toAbsolutePath().normalize().toString();
          }

          @Override
          protected List<String> jvmOptions(Program program, int id) throws IOException {
            List<String> options = super.jvmOptions(program, id);
            options.add(
                (hasArchives() ? "-XX:SharedArchiveFile=" : "-XX:ArchiveClassesAtExit=")
                    + archiveOf(id));
            options.addAll(List.of("-Xms128m", "-Xlog:cds*=off"));
            return options;
          }
        };
  }

  private Path archiveOf(int id) {
    return Path.of("target", "power-%d-of-%d.jsa".formatted(id, ids.size())).toAbsolutePath();
  }

  /** If not, {@link #stop} creates them. */
  boolean hasArchives() {
    return ARCHIVES.contains(archiveOf(1));
  }

  void createVolumes(String fileSystem, Random random) throws IOException {
    for (int id : ids) {
      volumes.put(id, new ArrayList<>());
      for (int index = 0; index < DIRECTORIES_PER_NODE; index++) {
        Path mount = root.resolve("volume-%d-%d".formatted(id, index));
        volumes.get(id).add(new Volume(mount, fileSystem, random.nextLong(), MAX_DIRTY_SECONDS));
      }
    }
  }

  private List<Volume> allVolumes() {
    return volumes.values().stream().flatMap(List::stream).toList();
  }

  List<String> directoriesOf(int id) {
    return volumes.get(id).stream().map(volume -> volume.data().toString()).toList();
  }

  Admin newAdmin() {
    return Admin.create(Map.of("bootstrap.servers", cluster.bootstrap(), "retry.backoff.ms", 10));
  }

  /** Returns when all nodes are ready. */
  void start(int journalFileBytes) throws Exception {
    this.journalFileBytes = journalFileBytes;
    for (int id : ids) {
      Map<String, String> settings = cluster.settingsOf(id);
      settings.put("log.dirs", String.join(",", directoriesOf(id)));
      settings.put("tidelog.journal.file.bytes", Integer.toString(journalFileBytes));
      cluster.launch(Program.TIDELOG, id, settings, List.of());
    }
    for (int id : ids) {
      cluster.awaitReady(id);
    }
  }

  /** A clean shutdown. */
  void stop() throws Exception {
    for (int id : ids.reversed()) {
      assertThat(cluster.stop(id)).as("the exit code of node %d", id).isZero();
    }
    ARCHIVES.add(archiveOf(1));
    assertThat(journalFiles()).as("the journals after a clean shutdown").isEmpty();
  }

  /** Call it when the nodes are killed. Returns when the volumes are mounted again. */
  Volume.Loss cutVolumes(Random random) throws IOException {
    for (Volume volume : allVolumes()) {
      volume.cut(random.nextBoolean());
    }
    Volume.Loss loss = new Volume.Loss(0, 0);
    for (Volume volume : allVolumes()) {
      loss = loss.plus(volume.awaitMounted());
    }
    return loss;
  }

  /** What the nodes have logged since the last call. */
  String takeLogs() throws IOException {
    StringBuilder added = new StringBuilder();
    for (int id : ids) {
      String log = cluster.log(id);
      added.append(log, takenLogChars.getOrDefault(id, 0), log.length());
      takenLogChars.put(id, log.length());
    }
    return added.toString();
  }

  private List<Path> journalFiles() throws IOException {
    List<Path> found = new ArrayList<>();
    for (Volume volume : allVolumes()) {
      try (Stream<Path> files = Files.list(volume.data())) {
        files
            .filter(file -> file.getFileName().toString().startsWith(JournalFiles.PREFIX))
            .forEach(found::add);
      }
    }
    return found;
  }

  /** The laps that the journals of the last run have needed at least, for their rounds. */
  long minLaps() throws IOException {
    Map<Path, AtomicLong> roundsByDirectory = new TreeMap<>();
    for (Path path : journalFiles()) {
      AtomicLong rounds =
          roundsByDirectory.computeIfAbsent(path.getParent(), _ -> new AtomicLong());
      try (DiskFile file = DISK.openReadOnly(path)) {
        JournalContents.forEachRound(
            file, (_, round) -> rounds.accumulateAndGet(round.header().sequence(), Math::max));
      }
    }
    return roundsByDirectory.values().stream()
        .mapToLong(rounds -> rounds.get() * MIN_ROUND_BYTES / journalFileBytes)
        .sum();
  }

  /** Leaves no trace of the journals, so that only an audit can notice their absence. */
  void deleteJournals() throws IOException {
    for (Path file : journalFiles()) {
      Files.delete(file);
    }
    for (Volume volume : allVolumes()) {
      MetaProperties.read(DISK, volume.data())
          .orElseThrow()
          .withJournalId(Optional.empty())
          .write(DISK, volume.data());
    }
  }

  @Override
  public void close() throws IOException {
    cluster.close();
    for (Volume volume : allVolumes()) {
      volume.close();
    }
  }
}
