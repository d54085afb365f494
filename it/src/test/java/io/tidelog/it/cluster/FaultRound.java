package io.tidelog.it.cluster;

import io.tidelog.it.cluster.ProcessCluster.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.common.utils.Utils;

/**
 * The faults of one round. Each step begins a fault or ends one, and none waits for the cluster to
 * recover, so they overlap. {@link Copies} decides what may be destroyed.
 */
final class FaultRound {
  static final List<Integer> NODES = List.of(1, 2, 3, 4);

  /** Two are enough to take the quorum, or all but one replica of a partition. */
  private static final int MAX_NODES_AWAY = 2;

  private static final int ONE_DAMAGED_IN = 3;

  private enum Fault {
    KILL,
    STOP,
    PAUSE,
    FAIL_DIRECTORY,
    REASSIGN
  }

  private final ProcessCluster cluster;
  private final Map<LoadTopic, Copies> copies;
  private final SplittableRandom random;
  private final Consumer<String> history;
  private final Set<Integer> down = new TreeSet<>();
  private final Set<Integer> paused = new TreeSet<>();
  private final Set<Integer> withFailedDirectory = new TreeSet<>();
  private final Map<Integer, Integer> logLengthAtStart = new HashMap<>();
  private final Set<LoadTopic> reassigned = EnumSet.noneOf(LoadTopic.class);
  private final List<CompletableFuture<?>> requests = new ArrayList<>();

  FaultRound(
      ProcessCluster cluster,
      Map<LoadTopic, Copies> copies,
      SplittableRandom random,
      Consumer<String> history) {
    this.cluster = cluster;
    this.copies = copies;
    this.random = random;
    this.history = history;
  }

  /** The first one also holds the metadata log, and never fails. */
  private static List<Path> dataDirectories(ProcessCluster cluster, int id) {
    return List.of(cluster.directory(id).resolve("a"), cluster.directory(id).resolve("b"));
  }

  /** Starts a node with two data directories, and does not wait for it. */
  static void launch(ProcessCluster cluster, int id) throws IOException {
    Map<String, String> settings = cluster.settingsOf(id);
    List<Path> directories = dataDirectories(cluster, id);
    settings.put("log.dirs", directories.get(0) + "," + directories.get(1));
    cluster.launch(Program.TIDELOG, id, settings, List.of());
  }

  void step() throws IOException, InterruptedException {
    requireAlive();
    List<Integer> away =
        NODES.stream().filter(id -> down.contains(id) || paused.contains(id)).toList();
    int id = pick(away.size() == MAX_NODES_AWAY ? away : NODES);
    if (away.contains(id)) {
      bringBack(id);
      return;
    }
    switch (pick(List.of(Fault.values()))) {
      case KILL -> takeDown(id, false);
      case STOP -> takeDown(id, true);
      case PAUSE -> {
        note(id, "SIGSTOP");
        cluster.signal(id, "STOP");
        paused.add(id);
      }
      case FAIL_DIRECTORY -> failDirectory(id);
      case REASSIGN -> reassign(pick(List.of(LoadTopic.values())));
    }
  }

  /** Ends all faults, and waits until every node is a broker again. */
  void end() throws IOException, InterruptedException {
    requireAlive();
    for (int id : NODES) {
      if (down.contains(id) || paused.contains(id)) {
        bringBack(id);
      }
    }
    for (int id : List.copyOf(withFailedDirectory)) {
      stop(id);
      repairDirectory(id);
      bringBack(id);
    }
    for (int id : NODES) {
      cluster.awaitReady(id);
    }
    requests.forEach(CompletableFuture::join);
  }

  private void requireAlive() {
    for (int id : cluster.ids()) {
      if (!cluster.isAlive(id)) {
        throw new AssertionError("Node " + id + " has exited by itself");
      }
    }
  }

  private void bringBack(int id) throws IOException, InterruptedException {
    if (paused.remove(id)) {
      note(id, "SIGCONT");
      cluster.signal(id, "CONT");
    } else {
      note(id, "start");
      down.remove(id);
      logLengthAtStart.put(id, cluster.log(id).length());
      launch(cluster, id);
    }
  }

  private void stop(int id) throws IOException, InterruptedException {
    note(id, "SIGTERM");
    note(id, "exit code " + cluster.stop(id));
    down.add(id);
  }

  private void takeDown(int id, boolean cleanly) throws IOException, InterruptedException {
    if (cleanly) {
      stop(id);
    } else {
      note(id, "SIGKILL");
      cluster.kill(id);
      down.add(id);
    }
    if (withFailedDirectory.contains(id) && random.nextBoolean()) {
      repairDirectory(id);
    }
    for (LoadTopic topic : LoadTopic.values()) {
      // A generator of its own, so that the files do not change the later steps of a seed.
      SplittableRandom own = random.split();
      for (Path data : dataDirectories(cluster, id)) {
        Path directory = data.resolve(topic.id().toString());
        if (Files.isDirectory(directory) && own.nextInt(ONE_DAMAGED_IN) == 0) {
          damage(id, topic, directory, own);
        }
      }
    }
  }

  private void damage(int id, LoadTopic topic, Path directory, SplittableRandom own)
      throws IOException {
    Copies allowed = copies.get(topic);
    // After a crash, recovery may truncate the log at old damage, and the new records with it.
    boolean isClean = Files.exists(directory.resolveSibling(".kafka_cleanshutdown"));
    boolean alsoNew = allowed.mayLoseAll(id) && (!isClean || own.nextBoolean());
    if (!alsoNew && !(isClean && allowed.mayLoseOld(id))) {
      return;
    }
    long end = alsoNew ? Long.MAX_VALUE : allowed.oldEnd();
    ReplicaFiles files = new ReplicaFiles(directory);
    // Without its indexes, a segment of a compacted log cannot be told from a compacted gap.
    boolean withIndexes = !topic.isCompacted && own.nextBoolean();
    Optional<String> done =
        switch (own.nextInt(alsoNew ? 3 : 2)) {
          case 0 -> files.flipBit(end, own);
          case 1 -> files.removeSegment(end, withIndexes, own);
          default -> files.removeDirectory();
        };
    if (done.isPresent()) {
      allowed.lost(id, alsoNew);
      note(id, topic.id() + ": " + done.get());
    }
  }

  /** A file takes the directory's place, which stops even root. Open files stay writable. */
  private void failDirectory(int id) throws IOException, InterruptedException {
    if (cluster.log(id).indexOf("Tidelog is ready", logLengthAtStart.getOrDefault(id, 0)) < 0) {
      takeDown(id, false); // A node exits if a directory fails in the middle of its startup.
    }
    Path directory = dataDirectories(cluster, id).get(1);
    if (withFailedDirectory.add(id)) {
      note(id, "directory b fails");
      Files.move(directory, directory.resolveSibling("failed"));
      Files.createFile(directory);
    }
  }

  /** The disk returns, or an empty one replaces it. */
  private void repairDirectory(int id) throws IOException {
    Path directory = dataDirectories(cluster, id).get(1);
    Path failed = directory.resolveSibling("failed");
    List<Copies> held =
        copies.keySet().stream()
            .filter(topic -> Files.exists(failed.resolve(topic.id().toString())))
            .map(copies::get)
            .toList();
    withFailedDirectory.remove(id);
    Files.delete(directory);
    if (random.nextBoolean() && held.stream().allMatch(each -> each.mayLoseAll(id))) {
      note(id, "directory b is replaced by an empty one");
      held.forEach(each -> each.lost(id, true));
      Utils.delete(failed.toFile());
      Files.createDirectory(directory);
    } else {
      note(id, "directory b returns");
      Files.move(failed, directory);
    }
  }

  /** Replaces one replica with the node that has none. Without a quorum the request may fail. */
  private void reassign(LoadTopic topic) {
    List<Integer> target = new ArrayList<>(copies.get(topic).replicas());
    int added = NODES.stream().filter(id -> !target.contains(id)).findFirst().orElseThrow();
    target.set(random.nextInt(target.size()), added);
    if (reassigned.add(topic)) {
      history.accept(topic.id() + ": reassign to " + target);
      requests.add(
          cluster
              .admin()
              .alterPartitionReassignments(
                  Map.of(topic.id(), Optional.of(new NewPartitionReassignment(target))))
              .all()
              .toCompletionStage()
              .toCompletableFuture()
              .exceptionally(failure -> {
                history.accept(topic.id() + ": the reassignment failed: " + failure);
                return null;
              }));
    }
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private void note(int id, String event) {
    history.accept("node " + id + ": " + event);
  }
}
