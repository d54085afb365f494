package io.tidelog.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tidelog.backup.write.BackupAgent;
import io.tidelog.backup.write.UncopiedRecords;
import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.cli.CommandRun;
import io.tidelog.config.ServerSettings;
import io.tidelog.disk.Disk;
import io.tidelog.disk.ForwardingDisk;
import io.tidelog.disk.NioDisk;
import io.tidelog.library.LogDirectory;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.store.Surroundings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A backup or a restore drops nothing without a choice, and no copy is more open than its source.
 */
class CopiesTest {
  private static final String PAUSED = "tidelog.retention.paused";
  private static final String WITHOUT_SECRETS = "tidelog.backup.without.secrets";
  private static final String ON_EMPTY = "tidelog.backup.on.empty.directory";

  @TempDir Path root;
  private Broker broker;

  @AfterEach
  void stop() throws IOException {
    if (broker != null) {
      broker.close();
    }
  }

  private void start(String directory, String... more) throws IOException {
    stop();
    BrokerSettings settings =
        BrokerSettings.embedded(root.resolve(directory))
            .with("tidelog.backup.location", root.resolve("store").toUri().toString())
            .with("tidelog.backup.interval.ms", "3600000")
            .with("log.retention.check.interval.ms", "20")
            .with("offsets.topic.num.partitions", "1");
    for (int i = 0; i < more.length; i += 2) {
      settings = settings.with(more[i], more[i + 1]);
    }
    broker = Broker.start(settings);
  }

  /** Starts a node that writes no point until the test asks for one. */
  private void startAndAwaitFirstPoint(String directory, String... more) throws IOException {
    start(directory, more);
    await().until(() -> backup().status().point() > 0);
  }

  private BackupAgent backup() {
    return broker.internals().node().features().find(BackupAgent.class).orElseThrow();
  }

  private long point() {
    backup().runNow().join();
    return backup().status().point();
  }

  private PartitionLog log(String topic) {
    return broker.internals().node().cache().find(topic).orElseThrow().partitions().get(0).log();
  }

  /** "~" stands for the test's directory, and "@" for the broker. */
  private CommandRun run(String input, String line) {
    return CommandRun.withInput(
        input.getBytes(UTF_8),
        line.replace("@", "-b 127.0.0.1:" + broker.port())
            .replace("~", root.toString())
            .split(" ", -1));
  }

  private String ok(String input, String line) {
    CommandRun run = run(input, line);
    assertThat(run.exitCode()).as(run.out() + run.err()).isZero();
    return run.out() + run.err();
  }

  private String ok(String line) {
    return ok("", line);
  }

  private String fails(String line) {
    CommandRun run = run("", line);
    assertThat(run.exitCode()).as(run.out() + run.err()).isNotZero();
    return run.out() + run.err();
  }

  /** Writes a record whose timestamp is in 1970. */
  private void produceExpired(String topic) {
    ok("{\"value\":\"old\",\"timestamp\":1000}\n", "produce " + topic + " --json --raw @");
  }

  private void awaitTwoRetentionPasses() {
    ok("topics create canary --config retention.bytes=0 @");
    for (long end = 1; end <= 2; end++) {
      ok("record\n", "produce canary @");
      point();
      long expected = end;
      await().until(() -> log("canary").view().start() == expected);
    }
  }

  @Test
  void records_that_have_expired_since_their_point_stay_until_the_operator_resumes_retention()
      throws IOException {
    startAndAwaitFirstPoint("old", "log.retention.check.interval.ms", "3600000");
    long empty = point();
    produceExpired("orders");
    long withRecord = point();
    ok("topics create later @");
    broker.close();

    assertThat(ok("restore ~/store --data ~/a --execute --point " + empty)).doesNotContain(PAUSED);
    assertThat(ok("restore ~/store --data ~/fresh --execute")).doesNotContain(PAUSED);
    assertThat(ok("restore ~/store --data ~/new --take-over --execute --point " + withRecord))
        .contains("restored records of: orders", "configs unset --broker-defaults " + PAUSED);
    start("new");
    awaitTwoRetentionPasses();
    assertThat(ok("consume orders --exit-at-end @")).isEqualTo("old\n");
    assertThat(run("", "health @").out()).contains("retention-waits", PAUSED);

    ok("configs unset --broker-defaults " + PAUSED + " @");
    await().until(() -> log("orders").view().start() == 1);
    assertThat(run("", "health @").out()).doesNotContain("retention-waits");
  }

  @Test
  void a_pause_in_the_settings_outweighs_a_dynamic_false_and_leaves_no_hold() throws IOException {
    start("data", PAUSED, "true");
    assertThat(fails("configs set --broker-defaults " + PAUSED + "=no @"))
        .contains("true or false");
    ok("configs set --broker-defaults " + PAUSED + "=false @");
    produceExpired("orders");
    awaitTwoRetentionPasses();
    assertThat(log("orders").view().start()).isZero();

    start("data");
    await().until(() -> log("orders").view().start() == 1);
  }

  @Test
  void retention_deletes_a_record_only_once_a_point_has_it() throws IOException {
    startAndAwaitFirstPoint("data");
    ok("topics create copied --config retention.ms=-1 @");
    produceExpired("copied");
    point();
    produceExpired("orders");
    ok("configs set --topic copied retention.ms=1000 @");
    await().until(() -> log("copied").view().start() == 1);
    assertThat(log("orders").view().start()).isZero();

    point();
    await().until(() -> log("orders").view().start() == 1);
    assertThat(ok("restore ~/store --topic orders --as back --execute @")).contains("records=1");
  }

  @Test
  void retention_does_not_wait_for_the_backup_if_a_setting_says_so() throws IOException {
    startAndAwaitFirstPoint("data", "tidelog.backup.min.free.percent", "100");
    produceExpired("orders");
    await().until(() -> log("orders").view().start() == 1);
  }

  @Test
  void retention_gives_up_waiting_when_the_disk_is_nearly_full() throws IOException {
    startAndAwaitFirstPoint("data");
    ok("one\n", "produce orders @");
    long[] freePercent = {10};
    Disk disk =
        new ForwardingDisk(new NioDisk()) {
          @Override
          public long usableBytes(Path path) throws IOException {
            return totalBytes(path) / 100 * freePercent[0];
          }
        };
    Surroundings real = broker.internals().around();
    UncopiedRecords guard =
        new UncopiedRecords(
            new Surroundings(disk, real.clock(), real.random(), real.scheduler(), real.events()),
            new ServerSettings(Map.of()));
    assertThat(guard.mayExpire(log("orders"), 1)).isFalse();
    freePercent[0] = 9;
    assertThat(guard.mayExpire(log("orders"), 1)).isTrue();
  }

  @Test
  void users_are_left_out_of_a_backup_and_a_restore_only_by_choice() throws IOException {
    start("old");
    ok("topics create orders @");
    ok("a-long-password\n", "users add name @");
    point();
    assertThat(fails("health @")).contains("backup-lacks-secrets");
    broker.close();

    assertThat(fails("backup create ~/other --data ~/old")).contains(WITHOUT_SECRETS);
    ok("backup create ~/other --data ~/old --set " + WITHOUT_SECRETS + "=true");
    assertThat(ok("restore ~/store --data ~/new")).contains("--without-secrets");
    assertThat(fails("restore ~/store --data ~/new --execute")).contains("--without-secrets");
    assertThatThrownBy(() -> start("new", ON_EMPTY, "restore"))
        .hasMessageContaining("lacks the users");
    assertThat(root.resolve("new")).doesNotExist();
    ok("restore ~/store --data ~/new --execute --without-secrets");

    start("chosen", ON_EMPTY, "take-over", WITHOUT_SECRETS, "true");
    ok("a-long-password\n", "users add name @");
    point();
    assertThat(run("", "health @").out()).doesNotContain("backup-lacks-secrets");
  }

  private Path withMode(String directory, String mode) throws IOException {
    return Files.setPosixFilePermissions(
        Files.createDirectories(root.resolve(directory)), PosixFilePermissions.fromString(mode));
  }

  private String modeOf(String directory) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(root.resolve(directory)));
  }

  @ParameterizedTest
  @EnabledOnOs(OS.LINUX)
  @ValueSource(strings = {"rwx------", "rwxr-xr-x"})
  void a_copy_is_no_more_open_than_its_source(String mode) throws IOException {
    String open = "rwxr-xr-x";
    withMode("", open);
    Path data = withMode("data", mode);
    for (String existing :
        new String[] {"store", "store/_tidelog", "stopped/_tidelog", "snapshot"}) {
      withMode(existing, open);
    }
    start("data", "tidelog.remote.location", withMode("tier", open).toUri().toString());
    ok("topics create orders --config remote.storage.enable=true --config segment.ms=1 @");
    ok("one\n", "produce orders @");
    ok("two\n", "produce orders @");
    String tiered = await().until(this::tieredTopic, name -> !name.isEmpty());
    point();
    ok("clone ~/clone @");
    ok("backup create ~/client @");
    ok("restore ~/store --data ~/restored --execute");
    ok("topics delete orders @");
    assertThat(modeOf("store/_tidelog")).isEqualTo(mode);
    broker.close();
    ok("backup create ~/stopped --data ~/data");
    try (LogDirectory library = LogDirectory.open(data)) {
      library.snapshot(root.resolve("snapshot"));
    }

    assertThat(modeOf("stopped/_tidelog")).isEqualTo(mode);
    assertThat(modeOf("snapshot")).isEqualTo(mode);
    assertThat(tiered.endsWith("------")).isEqualTo(!mode.equals(open));
    assertThat(modeOf("store")).isEqualTo(open);
    for (String ofUnknownSource : new String[] {"clone", "client/_tidelog", "restored"}) {
      assertThat(modeOf(ofUnknownSource)).as(ofUnknownSource).isEqualTo("rwx------");
    }
  }

  /** The mode of the topic's directory in the remote store, once that has a segment. */
  private String tieredTopic() throws IOException {
    try (Stream<Path> files = Files.walk(root.resolve("tier"), 2)) {
      Path partition = files.filter(path -> path.endsWith("0")).findFirst().orElse(null);
      return partition == null ? "" : modeOf(partition.getParent().toString());
    }
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void only_a_restored_directory_that_stays_open_to_everyone_gets_a_warning() throws IOException {
    Files.setPosixFilePermissions(root, PosixFilePermissions.fromString("rwx------"));

    assertThat(RestoreReport.warningIfOpen(root)).isEmpty();
    assertThat(RestoreReport.warningIfOpen(root.getRoot()).orElseThrow())
        .contains("every user of this machine can read /");
  }
}
