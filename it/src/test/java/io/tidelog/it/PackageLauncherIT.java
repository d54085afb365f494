package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.testkit.ChildJvm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The package's {@code bin/tidelog}. Most tests give it a fake Java; PackageIT has a real one. */
class PackageLauncherIT {
  private static final String USE_ARCHIVE = "-XX:AOTCache=";
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  private Path directory;
  private Path root;
  private Path launcher;
  private Path cache;
  private Shell shell;

  @BeforeEach
  void install(@TempDir Path temporary) throws IOException {
    directory = temporary.toRealPath();
    root = directory.resolve("my tools/tidelog");
    launcher = PackageTree.create(root);
    cache = directory.resolve("my cache/tidelog");
    shell =
        new Shell(directory)
            .set("JAVA_HOME", PackageTree.fakeJava(directory.resolve("my java")))
            .set("XDG_CACHE_HOME", cache.getParent());
  }

  @AfterEach
  void killProcesses() {
    shell.close();
  }

  private Optional<Path> archiveOfServe(String... options) throws Exception {
    Object[] command = Stream.concat(Stream.of(launcher, "serve"), Stream.of(options)).toArray();
    return shell.start(command).output().stream()
        .filter(option -> option.startsWith(USE_ARCHIVE))
        .map(option -> Path.of(option.substring(USE_ARCHIVE.length())))
        .findFirst();
  }

  @Test
  void it_works_through_a_relative_symlink_and_keeps_arguments_whole() throws Exception {
    Path link = Files.createDirectories(directory.resolve("bin")).resolve("tl");
    Files.createSymbolicLink(link, Path.of("../my tools/tidelog/bin/tidelog"));

    assertThat(shell.start(link, "dump", "a b", "*", "").output())
        .containsSequence("-jar", root + "/app/tidelog.jar", "dump", "a b", "*", "");
  }

  @Test
  void archives_are_created_once_in_a_private_cache() throws Exception {
    assertThat(archiveOfServe().orElseThrow()).hasParentRaw(cache);
    assertThat(Files.getPosixFilePermissions(cache))
        .isEqualTo(PosixFilePermissions.fromString("rwx------"));

    Shell.Run second = shell.start(launcher, "verify");
    assertThat(second.output()).anyMatch(it -> it.startsWith(USE_ARCHIVE + cache + "/verify-"));
    assertThat(second.errors()).isEmpty();
  }

  @Test
  void a_temporary_broker_uses_archives_but_does_not_create_them() throws Exception {
    assertThat(archiveOfServe("--temporary")).isEmpty();
    assertThat(cache).doesNotExist();

    Path created = archiveOfServe().orElseThrow();
    assertThat(archiveOfServe("--temporary")).contains(created);
  }

  @Test
  void a_platform_package_creates_archives_only_on_request() throws Exception {
    Files.createFile(root.resolve("platform.json"));
    assertThat(archiveOfServe()).isEmpty();

    shell.set("TIDELOG_CLASS_ARCHIVES", "create");
    assertThat(archiveOfServe()).isPresent();
  }

  @Test
  void only_a_node_of_a_cluster_gets_the_cluster_archive() throws Exception {
    String alone =
        Files.writeString(
                directory.resolve("alone.properties"),
                "process.roles=broker,controller\ncontroller.quorum.voters=1@a:1\n#process.roles=broker\n")
            .toString();
    String member =
        Files.writeString(
                directory.resolve("member.properties"),
                "node.id=1\r\ncontroller.quorum.voters = 1@a:1,2@b:1")
            .toString();

    Path single = archiveOfServe(alone).orElseThrow();
    assertThat(cache).isDirectoryNotContaining("glob:**/cluster-*");
    Path cluster = archiveOfServe("--config", member).orElseThrow();
    assertThat(cluster).content().contains("Rehearsal cluster");
    assertThat(archiveOfServe("--set", "process.roles=broker")).contains(cluster);

    shell.set("KAFKA_PROCESS_ROLES", "controller");
    assertThat(archiveOfServe("--env")).contains(cluster);
    assertThat(archiveOfServe(alone)).contains(single);
  }

  @Test
  void another_build_or_a_copy_of_the_jars_gets_other_archives() throws Exception {
    Path first = archiveOfServe().orElseThrow();
    Files.writeString(root.resolve("app/build-id"), "2\n");
    Path second = archiveOfServe().orElseThrow();
    Files.setLastModifiedTime(root.resolve("app/tidelog.jar"), FileTime.fromMillis(1_000_000));

    assertThat(List.of(first, second, archiveOfServe().orElseThrow())).doesNotHaveDuplicates();
  }

  @ParameterizedTest
  @ValueSource(strings = {"my cache/tidelog", "my cache"})
  void a_cache_that_others_can_write_is_neither_read_nor_written(String open) throws Exception {
    Path archive = archiveOfServe().orElseThrow();
    Files.setPosixFilePermissions(
        directory.resolve(open), PosixFilePermissions.fromString("rwxrwxrwx"));

    assertThat(archiveOfServe()).isEmpty();

    Files.delete(archive);
    Shell.Run run = shell.start(launcher, "serve");
    assertThat(run.output()).contains("serve");
    assertThat(run.errors()).contains("another user can write to " + directory.resolve(open) + ";");
    assertThat(archive).doesNotExist();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "relative", "/dev/null/missing"})
  void without_a_usable_home_it_starts_without_archives(String home) throws Exception {
    Shell.Run run = shell.set("XDG_CACHE_HOME", "").set("HOME", home).start(launcher, "serve");

    assertThat(run.output()).contains("serve").noneMatch(it -> it.startsWith(USE_ARCHIVE));
    assertThat(run.errors()).isEmpty();
  }

  @Test
  void properties_and_agents_reach_the_program_but_not_the_training_run() throws Exception {
    shell.set("TIDELOG_JAVA_OPTS", "-Djava.security.auth.login.config=jaas.conf *");
    shell.set("JAVA_TOOL_OPTIONS", "-javaagent:metrics.jar");
    Path archive = archiveOfServe().orElseThrow();

    assertThat(archive).content().contains("Rehearsal serve").doesNotContain("jaas", "javaagent");
    assertThat(shell.start(launcher, "serve").output())
        .containsSequence("-Djava.security.auth.login.config=jaas.conf", "*");
    shell.set("TIDELOG_JAVA_OPTS", "");
    assertThat(archiveOfServe()).contains(archive);
  }

  @Test
  void jars_in_libs_and_the_classpath_follow_tidelogs_own() throws Exception {
    Path plugin = Files.createFile(Files.createDirectory(root.resolve("libs")).resolve("my.jar"));

    assertThat(shell.set("CLASSPATH", "/more/*").start(launcher, "serve").output())
        .containsSequence(
            "-cp", root + "/app/tidelog.jar:" + plugin + ":/more/*", "io.tidelog.cli.Tidelog");
  }

  @ParameterizedTest
  @ValueSource(strings = {"JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS"})
  void the_environment_may_choose_the_collector_and_the_heap(String variable) throws Exception {
    shell.set("JAVA_HOME", System.getProperty("java.home")).set("TIDELOG_CLASS_ARCHIVES", "off");
    shell.set(variable, "-XX:+UseG1GC -Xms300m -Xmx300m -XX:+PrintFlagsFinal");

    // The JVM checks its options and loads the main class, but does not run it.
    assertThat(shell.set("TIDELOG_JAVA_OPTS", "--dry-run").start(launcher, "serve").output())
        .anyMatch(line -> line.matches(".* UseG1GC += true .*"))
        .anyMatch(line -> line.matches(".* MinHeapSize += 3\\d{8} .*"));
  }

  @Test
  void a_small_heap_starts_with_the_serial_collector() throws Exception {
    shell.set("JAVA_HOME", System.getProperty("java.home")).set("TIDELOG_CLASS_ARCHIVES", "off");
    shell.set("TIDELOG_HEAP", "64m").set("TIDELOG_JAVA_OPTS", "-XX:+PrintFlagsFinal --dry-run");

    assertThat(shell.start(launcher, "serve").output())
        .anyMatch(line -> line.matches(".* UseSerialGC += true .*"));
  }

  @Test
  void two_first_starts_share_one_training_run() throws Exception {
    List<Shell.Run> runs = List.of(shell.start(launcher, "serve"), shell.start(launcher, "serve"));

    StringBuilder errors = new StringBuilder();
    for (Shell.Run run : runs) {
      assertThat(run.output()).anyMatch(option -> option.startsWith(USE_ARCHIVE));
      errors.append(run.errors());
    }
    assertThat(errors).containsOnlyOnce("creating class archives");
  }

  @Test
  void sigterm_during_training_ends_it_and_the_next_start_works() throws Exception {
    assertThat(startAndHangInTraining().stop()).isEqualTo(143);

    assertNextStartCreatesArchives();
  }

  @Test
  void sigkill_during_training_leaves_no_lock_behind() throws Exception {
    Process process = startAndHangInTraining().process();
    List<ProcessHandle> children = process.children().toList();
    process.destroyForcibly().waitFor();
    children.forEach(ProcessHandle::destroyForcibly);

    assertNextStartCreatesArchives();
  }

  private Shell.Run startAndHangInTraining() throws IOException {
    Path marker = directory.resolve("hanging");
    Shell.Run run = shell.set("HANG", marker).start(launcher, "serve");
    await().atMost(PATIENCE).until(() -> Files.exists(marker));
    return run;
  }

  /** The training broker shares the lock, so this also shows that it has ended. */
  private void assertNextStartCreatesArchives() throws Exception {
    shell.set("HANG", "");
    assertThat(archiveOfServe().orElseThrow()).isNotEmptyFile();
    try (Stream<Path> files = Files.list(cache)) {
      assertThat(files).noneMatch(Files::isDirectory);
    }
  }

  @Test
  void the_training_broker_ends_with_its_launcher() throws Exception {
    List<String> command =
        ChildJvm.command(
            "io.tidelog.cli.Rehearsal", "serve", "--data", "data", "--listen", "127.0.0.1:0");

    // Its standard input is closed, as after a kill.
    Shell.Run run = shell.start(command.toArray());

    assertThat(run.process().waitFor()).isEqualTo(1);
    assertThat(run.errors()).doesNotContain("Exception", "Error");
  }
}
