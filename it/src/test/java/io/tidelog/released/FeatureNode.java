package io.tidelog.released;

import static io.tidelog.released.Release.eventually;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidelog.cli.client.Profiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * The recorded single node with the share group {@code workers} on the topic {@code jobs}, the
 * tiered topic {@code history}, a backup and the profile {@code prod}. The root has the directories
 * {@code data}, {@code remote}, {@code backup} and {@code profiles}.
 */
record FeatureNode(Path root) {
  static final String ZIP = "features.zip";

  /** The address in the recorded profile. */
  static final String SAVED_ADDRESS = "127.0.0.1:9092";

  private static final String SECRETS_KEY = "tidelog.backup.secrets.key=the-key-of-a-test";

  private static final List<String> READS =
      List.of(
          "GET /api/overview",
          "GET /api/groups",
          "GET /api/group?id=workers",
          "GET /api/group/in-flight?id=workers",
          "GET /api/topics/history",
          "GET /api/topics/history/partitions",
          "GET /api/topics/history/records",
          "GET /api/topics/history/partitions/0/log");

  private static final List<String> COMMANDS =
      List.of(
          "backup status",
          "cluster features",
          "configs describe --group workers",
          "explain retention history-0",
          "groups list",
          "groups describe workers",
          "groups in-flight workers",
          "groups replay workers",
          "topics describe history");

  /** Run on the files as they were recorded; {@code DATA} stands for the root. */
  private static final List<String> OFFLINE =
      List.of(
          "backup list DATA/backup",
          "backup verify DATA/backup --all",
          "restore DATA/backup --data DATA/planned --without-secrets",
          "verify --deep --remote file://DATA/remote DATA/data",
          "dump --remote file://DATA/remote DATA/data/history-0",
          "dump --remote file://DATA/remote DATA/data/history-0/00000000000000000000.log",
          "profiles list",
          "profiles describe prod",
          "profiles set NAME --bootstrap-server " + SAVED_ADDRESS,
          "profiles delete NAME");

  /** Extracts the recording, and makes the profile private again. */
  static FeatureNode extract(Release release, Path parent) throws IOException {
    FeatureNode files = new FeatureNode(release.extract(ZIP, parent));
    Files.setPosixFilePermissions(files.profile(), PosixFilePermissions.fromString("rw-------"));
    return files;
  }

  static void replace(Path file, String old, String now) throws IOException {
    Files.writeString(file, Files.readString(file).replace(old, now));
  }

  Path data() {
    return root.resolve("data");
  }

  /** Gives the identity files other inodes, as in a copy of the data directory. */
  void becomeCopy() throws IOException {
    for (String name : List.of("backup-identity", "remote-identity")) {
      Path file = data().resolve(name);
      Files.move(Files.copy(file, root.resolve(name)), file, StandardCopyOption.ATOMIC_MOVE);
    }
  }

  /** Takes both stores over, and lists the command's exit code and output fields. */
  SortedSet<String> takeOver() throws IOException {
    return Cli.output(
            List.of(
                "take-over --data DATA/data --set tidelog.backup.location=file://DATA/backup"
                    + " --set tidelog.remote.location=file://DATA/remote --execute"),
            root)
        .stream()
        .filter(line -> !line.contains("--json"))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  Path profile() {
    return root.resolve("profiles/prod.properties");
  }

  Node start() throws IOException {
    Map<String, String> settings = new HashMap<>();
    settings.put("share.coordinator.state.topic.num.partitions", "1");
    settings.put("tidelog.remote.location", "file://" + root.resolve("remote"));
    settings.put("rlmm.config.remote.log.metadata.topic.num.partitions", "1");
    settings.put("remote.log.manager.task.interval.ms", "50");
    settings.put("log.retention.check.interval.ms", "50");
    settings.put("log.segment.delete.delay.ms", "0");
    settings.put("tidelog.backup.location", "file://" + root.resolve("backup"));
    settings.put("tidelog.backup.interval.ms", "200");
    settings.put("tidelog.backup.retention.ms", SecuredNode.CENTURY_MS);
    String[] key = SECRETS_KEY.split("=", 2);
    settings.put(key[0], key[1]);
    return SecuredNode.start(data(), settings);
  }

  /** Appends three batches to the tiered topic, and waits until only the store has the first. */
  void upload(Node node) {
    try (var producer = RecordRelease.producer(node.client(), Map.of())) {
      long first = RecordRelease.send(producer, "history", 3);
      RecordRelease.send(producer, "history", 3);
      RecordRelease.send(producer, "history", 3);
      eventually().until(() -> localStartOffset() > first);
    }
  }

  long localStartOffset() throws IOException {
    try (Stream<Path> files = Files.list(data().resolve("history-0"))) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.endsWith(".log"))
          .mapToLong(name -> Long.parseLong(name.replace(".log", "")))
          .min()
          .orElseThrow();
    }
  }

  /** The numbers of the restore points, the oldest first. */
  List<Long> points() throws IOException {
    List<Long> numbers = new ArrayList<>();
    for (String line : Cli.run("backup", "list", backup(), "--json").lines().toList()) {
      var row = new ObjectMapper().readTree(line);
      if (row.has("point")) {
        numbers.add(row.get("point").asLong());
      }
    }
    return numbers;
  }

  /** Restores a point into a new directory, and starts a node without stores on it. */
  Node restore(long point) throws IOException {
    Path restored = root.resolve("restored-" + point);
    Cli.run(
        "restore",
        backup(),
        "--set",
        SECRETS_KEY,
        "--point",
        Long.toString(point),
        "--data",
        restored.toString(),
        "--execute");
    return SecuredNode.start(restored, Map.of());
  }

  String backup() {
    return root.resolve("backup").toString();
  }

  /** Runs something while commands use the recorded profiles. */
  <T> T withProfiles(Callable<T> action) throws Exception {
    String before =
        System.setProperty(Profiles.DIRECTORY_PROPERTY, profile().getParent().toString());
    try {
      return action.call();
    } finally {
      if (before == null) {
        System.clearProperty(Profiles.DIRECTORY_PROPERTY);
      } else {
        System.setProperty(Profiles.DIRECTORY_PROPERTY, before);
      }
    }
  }

  static KafkaShareConsumer<String, String> worker(Node node) {
    Map<String, Object> member = node.client();
    member.put("group.id", "workers");
    member.put("share.acknowledgement.mode", "explicit");
    member.put("fetch.max.wait.ms", "10");
    return new KafkaShareConsumer<>(member, new StringDeserializer(), new StringDeserializer());
  }

  /**
   * Lists the group's deliveries up to the last record of {@code jobs}, with their counts. The
   * worker then still holds the records of its last poll.
   */
  static List<String> deliveries(KafkaShareConsumer<String, String> worker, long lastOffset) {
    Map<Long, String> lines = new TreeMap<>();
    List<ConsumerRecord<String, String>> held = new ArrayList<>();
    worker.subscribe(List.of("jobs"));
    eventually()
        .until(() -> {
          held.forEach(job -> worker.acknowledge(job, AcknowledgeType.ACCEPT));
          held.clear();
          for (var job : worker.poll(Duration.ofMillis(100))) {
            held.add(job);
            lines.put(
                job.offset(),
                "%d %s delivery %d"
                    .formatted(job.offset(), job.value(), job.deliveryCount().orElseThrow()));
          }
          return lines.containsKey(lastOffset);
        });
    return List.copyOf(lines.values());
  }

  /** Runs the commands that read files. The node is stopped. */
  void exerciseStopped(Facts facts) throws Exception {
    facts.once("features-offline-output.txt", withProfiles(() -> Cli.output(OFFLINE, root)));
  }

  /** Runs the commands and requests while a worker holds records and the store was read. */
  static void exercise(Node node, Facts facts) throws Exception {
    ConsoleApi console = new ConsoleApi(node, "admin:admin-secret");
    facts.soon("features-output.txt", () -> Cli.output(COMMANDS, node));
    facts.soon("features-console.txt", () -> console.fields(READS));
    facts.soon(
        "features-metrics.txt",
        () ->
            console.metrics().stream()
                .filter(line -> line.matches("\\w*(share|backup|remote).*"))
                .toList());
  }
}
