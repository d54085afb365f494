package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.kafka.TestClients;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The {@code ./tidelog} script, as a user calls it. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("long")
class LauncherIT {
  private static final long GIVE_UP_MINUTES = 9;

  @TempDir Path directory;

  private static Path script(String name) {
    Path root = Path.of("").toAbsolutePath();
    while (!Files.exists(root.resolve(name))) {
      root = root.getParent();
    }
    return root.resolve(name);
  }

  private Process start(Map<String, String> environment, String... command) throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(command).redirectError(directory.resolve("err").toFile());
    builder.environment().putAll(environment);
    Process process = builder.start();
    CompletableFuture.delayedExecutor(GIVE_UP_MINUTES, TimeUnit.MINUTES)
        .execute(process::destroyForcibly);
    return process;
  }

  private static String output(Process process) throws IOException {
    return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
  }

  private String err() throws IOException {
    return Files.readString(directory.resolve("err"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"lots", "m", "1gb", "-1"})
  void a_heap_that_is_no_size_is_wrong_usage(String heap) throws Exception {
    Process process =
        start(Map.of("TIDELOG_HEAP", heap), script("tidelog").toString(), "--version");
    assertThat(process.waitFor()).isEqualTo(2);
    assertThat(err()).contains("TIDELOG_HEAP is \"" + heap + "\", expected a size");
  }

  @Test
  void a_cluster_node_maps_no_statistics_file() throws Exception {
    Process process =
        start(
            Map.of("TIDELOG_JAVA_OPTS", "-XX:+PrintCommandLineFlags"),
            script("tidelog").toString(),
            "serve",
            "--set=tidelog.cluster.enable=true",
            "--help");

    assertThat(output(process)).contains("-XX:+PerfDisableSharedMem");
  }

  @Test
  void the_process_that_a_user_starts_becomes_the_broker_and_stops_on_sigterm() throws Exception {
    Process process =
        start(
            Map.of(),
            script("tidelog").toString(),
            "serve",
            "--data",
            directory.resolve("data").toString(),
            "--listen",
            "127.0.0.1:0");
    try (BufferedReader out =
        new BufferedReader(
            new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
      assertThat(out.readLine()).startsWith("Tidelog is ready at 127.0.0.1:");
      assertThat(process.info().command())
          .hasValueSatisfying(it -> assertThat(it).endsWith("java"));
      assertThat(process.info().arguments().orElseThrow())
          .doesNotContain("-XX:+PerfDisableSharedMem")
          .filteredOn(option -> option.startsWith("-XX:CompileCommandFile="))
          .singleElement()
          .satisfies(option -> assertThat(Path.of(option.split("=", 2)[1])).isRegularFile());

      process.toHandle().destroy();

      assertThat(process.waitFor()).isZero();
      assertThat(out.readLine()).isNull();
    }
  }

  /** The first generated class costs startup about 15 ms; decision 0011 names the usual causes. */
  @Test
  void with_an_aot_cache_no_startup_generates_a_class_or_loads_jackson() throws Exception {
    String launcher = script("tidelog").toString();
    assertThat(start(Map.of(), launcher, "--version").waitFor()).isZero(); // Creates the archives.
    for (String run : List.of("first", "after-shutdown", "after-kill")) {
      Path loaded = directory.resolve(run);
      Process process =
          start(
              Map.of("TIDELOG_JAVA_OPTS", "-Xlog:class+load:file=" + loaded),
              launcher,
              "serve",
              "--data",
              directory.resolve("data").toString(),
              "--listen",
              "127.0.0.1:0");
      try (BufferedReader out = process.inputReader(StandardCharsets.UTF_8)) {
        String address = out.readLine().replaceFirst(".*ready at ([^,]*).*", "$1");

        assertThat(Files.readAllLines(loaded))
            .as(run)
            .filteredOn(line -> line.contains("Lambda"))
            .isNotEmpty()
            .filteredOn(line -> line.matches(".* source: (java|io|org|__).*"))
            .isEmpty();
        assertThat(Files.readAllLines(loaded))
            .as(run)
            .filteredOn(line ->
                line.contains("com.fasterxml.jackson.databind.ObjectMapper ")
                    || line.contains(" tools.jackson."))
            .isEmpty();

        try (KafkaProducer<String, String> producer = TestClients.producer(address)) {
          producer.send(new ProducerRecord<>("t", run)).get();
          assertThat(Files.readAllLines(loaded))
              .as("%s, until the first record", run)
              .noneMatch(line -> line.contains("source: __JVM_LookupDefineClass__"));
        }
        if (run.equals("first")) {
          process.toHandle().destroy();
          assertThat(process.waitFor()).isZero();
        }
      } finally {
        process.destroyForcibly().waitFor();
      }
    }
  }

  @Test
  void a_rebuild_takes_only_the_current_jars_and_keeps_those_of_a_running_broker()
      throws Exception {
    Path project = directory.resolve("project");
    Path launcher = copyLauncher(project);
    Files.createDirectories(project.resolve("cli/target/lib"));
    for (String jar : List.of("tidelog.jar", "lib/codec-1.jar", "lib/codec-2.jar")) {
      Files.createFile(project.resolve("cli/target").resolve(jar));
    }
    Files.setLastModifiedTime(
        Files.writeString(project.resolve("cli/target/tidelog.built"), "lib/codec-2.jar"),
        FileTime.from(Instant.now().plusSeconds(60)));
    Path jre = directory.resolve("jre");
    Path java = Files.createDirectories(jre.resolve("bin")).resolve("java");
    Files.writeString(jre.resolve("release"), "JAVA_VERSION=\"25\"\n");
    Files.writeString(java, "#!/bin/sh\necho started\nexec cat\n");
    assertThat(java.toFile().setExecutable(true)).isTrue();
    Map<String, String> environment =
        Map.of("JAVA_HOME", jre.toString(), "TIDELOG_CLASS_ARCHIVES", "off");
    Path current = project.resolve(".tidelog/app");
    Callable<Integer> rebuild =
        () -> {
          Files.delete(current);
          Process other = start(environment, launcher.toString(), "--version");
          other.getOutputStream().close();
          return other.waitFor();
        };
    Process broker = start(environment, launcher.toString(), "serve");
    assertThat(broker.inputReader(StandardCharsets.UTF_8).readLine()).isEqualTo("started");
    Path jars = Path.of(Files.readString(current).strip());
    assertThat(jars.resolve("lib").toFile().list()).containsExactly("codec-2.jar");

    assertThat(rebuild.call()).isZero();
    assertThat(jars.resolve("tidelog.jar")).exists();

    broker.destroyForcibly().waitFor();
    assertThat(rebuild.call()).isZero();
    assertThat(jars).doesNotExist();
  }

  @Test
  void a_build_reports_its_progress_and_its_failure_on_standard_error() throws Exception {
    Path project = directory.resolve("project");
    Path launcher = copyLauncher(project);
    Path maven =
        Files.writeString(
            project.resolve("mvn"),
            """
            #!/bin/sh
            for n in $(seq 9); do echo "[INFO] Building Tidelog part $n 1.0    [$n/9]"; done
            seq 30
            printf '[ERROR] the reason'
            exit 1
            """);
    assertThat(maven.toFile().setExecutable(true)).isTrue();

    Process process =
        start(
            Map.of("PATH", project + ":" + System.getenv("PATH")),
            launcher.toString(),
            "--version");

    assertThat(output(process)).isEmpty();
    assertThat(process.waitFor()).isEqualTo(3);
    assertThat(err().lines().filter(line -> line.startsWith("tidelog: module")))
        .containsExactly(
            "tidelog: module 4 of 9: Tidelog part 4", "tidelog: module 8 of 9: Tidelog part 8");
    assertThat(err()).contains("[ERROR] the reason\ntidelog: the build failed");
    assertThat(project.resolve(".tidelog/build.log")).content().contains("[1/9]");
  }

  private static Path copyLauncher(Path project) throws IOException {
    String shared = "cli/src/main/launcher";
    Path copies = Files.createDirectories(project.resolve(shared));
    try (DirectoryStream<Path> files = Files.newDirectoryStream(script(shared), "*.sh")) {
      for (Path file : files) {
        Files.copy(file, copies.resolve(file.getFileName()));
      }
    }
    return Files.copy(script("tidelog"), project.resolve("tidelog"));
  }

  @Test
  void as_process_1_the_broker_starts_and_stops_on_sigterm() throws Exception {
    String data = directory.resolve("data").toString();
    assertThat(
            terminateProcessOne(
                "Tidelog is ready at ",
                script("tidelog").toString(),
                "serve",
                "--data",
                data,
                "--listen",
                "127.0.0.1:0"))
        .isZero();
  }

  @Test
  void as_process_1_the_launcher_stops_on_sigterm_during_a_slow_step() throws Exception {
    assertThat(
            terminateProcessOne(
                "process 1",
                "bash",
                "-euc",
                ". \"$0\"; step() { echo process $$; sleep 600; }; run_exclusively \"$1\" step",
                script("cli/src/main/launcher/jobs.sh").toString(),
                directory.resolve("lock").toString()))
        .isEqualTo(143);
  }

  /** Runs a command as process 1, sends SIGTERM after its first line, and returns its exit code. */
  private int terminateProcessOne(String firstLine, String... command) throws Exception {
    Prerequisite.PID_NAMESPACES.require();
    Process unshare = start(Map.of(), Prerequisite.asProcessOne(command).toArray(String[]::new));
    try {
      assertThat(unshare.inputReader(StandardCharsets.UTF_8).readLine())
          .as(err())
          .startsWith(firstLine);
      unshare.children().findFirst().orElseThrow().destroy();
      return unshare.waitFor();
    } finally {
      unshare.destroyForcibly();
    }
  }

  @Test
  void snappy_and_zstd_need_no_temporary_directory() throws Exception {
    Process process =
        start(
            Map.of(
                "TIDELOG_JAVA_OPTS",
                "-Djava.io.tmpdir=" + Files.createFile(directory.resolve("file"))),
            script("tidelog").toString(),
            "serve",
            "--data",
            directory.resolve("data").toString(),
            "--listen",
            "127.0.0.1:0");
    try (BufferedReader out =
        new BufferedReader(
            new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
      String address = out.readLine().replaceFirst(".*ready at ([^,]*).*", "$1");
      for (String codec : List.of("snappy", "zstd", "lz4")) {
        Map<String, Object> config =
            Map.of("bootstrap.servers", address, "compression.type", codec, "retries", 1);
        try (KafkaProducer<String, String> producer = TestClients.producer(config)) {
          assertThat(producer.send(new ProducerRecord<>("t", codec)).get().hasOffset()).isTrue();
        }
      }
    } finally {
      process.destroyForcibly().waitFor();
    }
  }

  @ParameterizedTest
  @CsvSource({
    // MiB of the machine, a cgroup file with its MiB, and the expected MiB of heap and direct
    // memory
    "65536, none, 0, 4096 1024",
    "8192, none, 0, 2048 1024",
    "768, none, 0, 256 192",
    "256, none, 0, 128 64",
    "65536, memory.max, 512, 256 128",
    "65536, pod/memory.max, 2048, 1024 512",
    "65536, memory/pod/broker/memory.limit_in_bytes, 1024, 512 256",
    "2048, memory/memory.limit_in_bytes, 8796093022207, 512 512"
  })
  void memory_is_sized_to_the_machine_or_container(
      long machine, String file, long limit, String expected) throws Exception {
    Files.createDirectories(directory.resolve("proc/self"));
    Files.writeString(directory.resolve("proc/meminfo"), "MemTotal:  " + (machine << 10) + " kB\n");
    Files.writeString(
        directory.resolve("proc/self/cgroup"), "4:memory:/pod/broker\n1:cpu:/\n0::/pod/broker\n");
    Path cgroups = directory.resolve("sys/fs/cgroup");
    Files.writeString(
        Files.createDirectories(cgroups.resolve("pod/broker")).resolve("memory.max"), "max\n");
    Files.createDirectories(cgroups.resolve(file).getParent());
    Files.writeString(cgroups.resolve(file), (limit << 20) + "\n");

    Process process =
        start(
            Map.of(),
            "bash",
            "-euc",
            ". \"$0\"; size_memory \"$1\"; echo $heap_mib $direct_mib",
            script("cli/src/main/launcher/memory.sh").toString(),
            directory.toString());

    assertThat(output(process).strip()).as(err()).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "65536, 0-1, max, '', 48",
    "65536, '0-3,8,10-12', max, '', 96",
    "65536, 0-63, max, '', 192",
    "65536, 0-63, 550000, '', 72",
    "65536, 0-1, max, -XX:ActiveProcessorCount=16, 192",
    "65536, 0-63, max, -Xmx1g, 64",
    "2048, 0-63, max, '', 48"
  })
  void the_young_generation_follows_the_processors_within_the_heap(
      long machine, String processors, String quota, String options, int expectedMib)
      throws Exception {
    Files.createDirectories(directory.resolve("proc/self"));
    Files.writeString(directory.resolve("proc/meminfo"), "MemTotal:  " + (machine << 10) + " kB\n");
    Files.writeString(directory.resolve("proc/self/cgroup"), "0::/pod\n");
    Files.writeString(
        directory.resolve("proc/self/status"),
        "Name:\tbash\nCpus_allowed_list:\t" + processors + "\nMems_allowed_list:\t0\n");
    Files.writeString(
        Files.createDirectories(directory.resolve("sys/fs/cgroup/pod")).resolve("cpu.max"),
        quota + " 100000\n");

    Process process =
        start(
            Map.of("java_version", "25"),
            "bash",
            "-euc",
            ". \"$0\"; size_memory \"$1\"; choose_collector \"$2\"; echo $young $sizes",
            script("cli/src/main/launcher/memory.sh").toString(),
            directory.toString(),
            options);

    assertThat(output(process))
        .as(err())
        .startsWith("-XX:MaxNewSize=%dm -Xms%dm ".formatted(expectedMib, expectedMib + 64));
  }

  @ParameterizedTest
  @CsvSource({
    "256m, '', UseSerialGC +:?= true",
    "268435456, '', UseSerialGC +:?= true",
    "0257M, '', UseG1GC +:?= true",
    "1g, '', G1ExpandByPercentOfAvailable +:?= 0",
    "1g, -Xmx64m, UseSerialGC +:?= true",
    "256m, -Xmx2g, G1ExpandByPercentOfAvailable +:?= 0",
    "1g, -XX:+ExplicitGCInvokesConcurrent -XX:MaxGCPauseMillis=20, MaxHeapFreeRatio +:?= 50",
    "1g, -Xms512m, MinHeapSize +:?= 536870912",
    "1g, -XX:MinHeapFreeRatio=60, MinHeapFreeRatio +:?= 60",
    "1g, -Xminf0.6, MinHeapFreeRatio +:?= 60",
    "1g, -XX:+UseParallelGC, UseParallelGC +:?= true"
  })
  void the_heap_decides_the_collector_unless_an_option_does(String heap, String own, String flag)
      throws Exception {
    Process process =
        start(
            Map.of("TIDELOG_HEAP", heap, "TIDELOG_JAVA_OPTS", own + " -XX:+PrintFlagsFinal"),
            script("tidelog").toString(),
            "--version");

    assertThat(output(process)).containsPattern(flag).contains("\ntidelog ");
  }

  @Test
  void a_short_command_finds_picocli_in_the_archive_and_starts_no_mbean_server() throws Exception {
    String launcher = script("tidelog").toString();
    assertThat(output(start(Map.of(), launcher, "--help")))
        .startsWith("Usage: tidelog")
        .isEqualTo(output(start(Map.of(), launcher, "-h", "-V")));
    Path loaded = directory.resolve("loaded");
    try (BrokerProcess broker =
        BrokerProcess.start(BrokerProcess.Options.of(directory.resolve("data")))) {
      Map<String, String> logging = Map.of("TIDELOG_JAVA_OPTS", "-Xlog:class+load:file=" + loaded);
      assertThat(start(logging, launcher, "topics", "list", "-b", broker.bootstrap()).waitFor())
          .isZero();
    }

    assertThat(Files.readAllLines(loaded))
        .anyMatch(line -> line.contains(" picocli.CommandLine source: shared objects file"))
        .noneMatch(line -> line.contains(".JmxMBeanServer "));
  }

  @Test
  void two_at_once_do_not_disturb_each_other() throws Exception {
    Process first = start(Map.of(), script("tidelog").toString(), "--version");
    Process second = start(Map.of(), script("tidelog").toString(), "--version");

    assertThat(output(first)).startsWith("tidelog ");
    assertThat(output(second)).startsWith("tidelog ");
    assertThat(first.waitFor()).isZero();
    assertThat(second.waitFor()).isZero();
  }

  @Test
  void exit_codes_reach_the_shell() throws Exception {
    assertThat(start(Map.of(), script("tidelog").toString(), "nonsense").waitFor()).isEqualTo(2);
    assertThat(start(Map.of(), script("tidelog").toString(), "dump", "/missing.log").waitFor())
        .isEqualTo(3);
  }

  @Test
  void every_library_that_the_program_runs_with_has_a_license_entry() throws Exception {
    assertThat(start(Map.of(), script("tidelog").toString(), "--version").waitFor()).isZero();
    List<String> listed =
        Files.readAllLines(script("dist/licenses/THIRD-PARTY.txt")).stream()
            .map(line -> line.replaceFirst(" .*", ""))
            .toList();

    assertThat(Files.readString(script("cli/target/tidelog.built")).strip().split(":"))
        .extracting(jar -> jar.replaceFirst("lib/(.*?)-\\d.*", "$1"))
        .filteredOn(artifact -> !artifact.startsWith("tidelog-"))
        .as("artifacts, which dist/licenses/THIRD-PARTY.txt must list")
        .isNotEmpty()
        .isSubsetOf(listed);
  }

  /** The JVM ignores an unknown name, so a renamed class would lose its threshold silently. */
  @Test
  void the_classes_with_lower_compile_thresholds_exist() throws Exception {
    List<String> classes =
        Files.readAllLines(script("cli/src/main/launcher/request-classes.txt")).stream()
            .filter(line -> line.startsWith("CompileThresholdScaling,"))
            .map(line -> line.replaceFirst(".*,(.*)::.*", "$1").replace('.', '/') + ".class")
            .toList();

    assertThat(classes)
        .isNotEmpty()
        .allMatch(file -> ClassLoader.getSystemResource(file) != null, "on the class path");
  }

  @Test
  void options_for_java_are_taken_from_the_environment() throws Exception {
    Process process =
        start(
            Map.of("TIDELOG_HEAP", "64m", "TIDELOG_JAVA_OPTS", "-Dx=y -XX:+PrintFlagsFinal"),
            script("tidelog").toString(),
            "--version");

    assertThat(output(process))
        .containsPattern("MaxHeapSize +:?= " + (64 << 20))
        .contains("\ntidelog ");
    assertThat(process.waitFor()).isZero();
  }
}
