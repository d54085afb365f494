package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidelog.testkit.ChildJvm;
import io.tidelog.testkit.S3Server;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Builds the packages from a clone of the last commit, deletes the clone, and uses them. */
@Tag("long")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class PackageIT {
  private static final boolean IS_ROOT = System.getProperty("user.name").equals("root");
  private static final String NOBODY = "65534";

  private static Path directory;
  private static Path installed;
  private static Path archive;
  private static Path withRuntime;
  private static Shell admin;

  @BeforeAll
  @Timeout(value = 30, unit = TimeUnit.MINUTES)
  static void build(@TempDir Path temporary) throws Exception {
    Prerequisite.KCAT.require();
    directory = temporary.toRealPath();
    admin = new Shell(directory);
    System.getenv().forEach(admin::set);
    run("git", "clone", "--quiet", "file://" + PackageTree.PROJECT, "clone");
    run(directory.resolve("clone/dev"), "dist");
    Path packages =
        Files.move(directory.resolve("clone/dist/target"), directory.resolve("packages"));
    run("rm", "-rf", "clone");

    installed = Files.createDirectory(directory.resolve("read only"));
    for (Path file : list(packages)) {
      if (file.toString().endsWith(".tar.gz")) {
        run("tar", "-xzf", file, "-C", installed);
      }
    }
    assertThat(list(installed)).hasSize(2);
    archive = list(installed).get(0);
    withRuntime = list(installed).get(1);
    run("chmod", "-R", "a-w", installed);
    run("chmod", "755", directory);
  }

  @AfterAll
  static void allowDeletion() throws Exception {
    if (installed != null) {
      run("chmod", "-R", "u+w", installed);
    }
    if (admin != null) {
      admin.close();
    }
  }

  @Test
  void the_archive_serves_a_group_and_its_second_start_uses_the_users_cache() throws Exception {
    Path home = userDirectory("first home");
    try (Shell user = new Shell(directory)) {
      user.set("HOME", home).set("JAVA_HOME", System.getProperty("java.home"));
      Shell.Run first = serve(user, archive, home);
      produceAndConsumeInGroup(first, "one");
      assertThat(first.stop()).isZero();

      Shell.Run second = serve(user, archive, home);
      produceAndConsumeInGroup(second, "two");
      assertThat(second.errors()).doesNotContain("creating class archives");
      assertThat(mappedFiles(second)).contains(home + "/.cache/tidelog/serve-");
      assertThat(second.stop()).isZero();
    }
  }

  @Test
  void the_archive_with_a_runtime_needs_no_java_and_no_home() throws Exception {
    Path path = Files.createDirectory(directory.resolve("path"));
    for (String program : List.of("bash", "cksum", "date", "getconf")) {
      String found = run("sh", "-c", "command -v " + program).get(0);
      Files.createSymbolicLink(path.resolve(program), Path.of(found));
    }
    try (Shell user = new Shell(directory).set("PATH", path)) {
      Shell.Run broker = serve(user, withRuntime, userDirectory("second home"));
      produceAndConsumeInGroup(broker, "one");

      String mapped = mappedFiles(broker);
      assertThat(mapped).contains(withRuntime + "/runtime/lib/server/libjvm.so");
      assertThat(mapped).contains(withRuntime + "/app/serve-");
      assertThat(broker.stop()).isZero();
      assertThat(user.start(asUser(withRuntime.resolve("bin/tidelog"), "--version")).line())
          .matches("tidelog \\d.*");
    }
  }

  @Test
  void the_runtime_has_what_security_needs() throws Exception {
    assertThat(withRuntime.resolve("runtime/bin/keytool")).isExecutable();
    assertThat(withRuntime.resolve("runtime/release"))
        .content()
        .contains(
            "java.security.sasl",
            "java.security.jgss",
            "jdk.security.auth",
            "java.net.http",
            "jdk.httpserver");
  }

  @Test
  void the_archive_has_man_pages_completion_and_notices() throws Exception {
    assertThat(archive.resolve("share/man/man1/tidelog-topics-create.1")).isNotEmptyFile();
    assertThat(archive.resolve("share/bash-completion/completions/tidelog")).isNotEmptyFile();
    assertThat(archive.resolve("share/CHANGELOG.md")).isNotEmptyFile();
    assertThat(archive.resolve("share/systemd/tidelog.service")).isNotEmptyFile();
    assertThat(archive.resolve("share/monitoring/alerts.yml")).isNotEmptyFile();
    assertThat(archive.resolve("share/monitoring/grafana-dashboard.json")).isNotEmptyFile();
    assertThat(archive.resolve("licenses"))
        .isDirectoryRecursivelyContaining("glob:**/kafka-clients-*/NOTICE");
  }

  @Test
  void every_link_of_the_packaged_manual_leads_to_a_file() throws Exception {
    Pattern link = Pattern.compile("]\\(([^)#:\\s]+)[)#]");
    List<Path> targets = new ArrayList<>();
    try (Stream<Path> files = Files.walk(archive.resolve("share"))) {
      for (Path page : files.filter(file -> file.toString().endsWith(".md")).toList()) {
        link.matcher(Files.readString(page))
            .results()
            .forEach(found -> targets.add(page.resolveSibling(found.group(1))));
      }
    }

    assertThat(targets).isNotEmpty().filteredOn(Files::notExists).isEmpty();
  }

  @Test
  void the_plugin_jar_needs_only_kafkas_jars() throws Exception {
    assumeTrue(S3Server.isInstalled(), S3Server.MISSING);
    List<String> classPath = new ArrayList<>();
    for (String entry : System.getProperty("java.class.path").split(":", -1)) {
      if (entry.matches(".*/(test-classes|(kafka|jackson|slf4j|zstd)-[^/]*)")) {
        classPath.add(entry);
      }
    }
    list(directory.resolve("packages")).stream()
        .map(Path::toString)
        .filter(file -> file.endsWith(".jar"))
        .forEach(classPath::add);
    Path segment = Files.writeString(directory.resolve("segment"), "contents");
    try (S3Server s3 = S3Server.start(directory)) {
      List<String> command =
          ChildJvm.commandOn(String.join(":", classPath), "-Daws.disableEc2Metadata=true");
      command.addAll(List.of(PluginProgram.class.getName(), segment.toString()));
      s3.settings("", "plugin").forEach((name, value) -> command.add(name + "=" + value));

      assertThat(run(command.toArray())).containsExactly("contents");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "disk",
        "record",
        "storage",
        "network",
        "broker",
        "inspect",
        "objectstore",
        "backup",
        "tiered",
        "cluster",
        "schemas",
        "http",
        "registry",
        "console",
        "embedded",
        "junit"
      })
  void a_library_has_a_module_name_a_license_sources_and_javadoc(String module) throws Exception {
    String artifact = "tidelog-" + module;
    Path version = list(directory.resolve("packages/repository/io/tidelog/" + artifact)).get(0);
    String stem = version + "/" + artifact + "-" + version.getFileName();
    try (JarFile jar = new JarFile(stem + ".jar");
        JarFile sources = new JarFile(stem + "-sources.jar");
        JarFile javadoc = new JarFile(stem + "-javadoc.jar")) {
      assertThat(jar.getManifest().getMainAttributes().getValue("Automatic-Module-Name"))
          .isEqualTo("io.tidelog." + module);
      assertThat(jar.getEntry("META-INF/LICENSE")).isNotNull();
      assertThat(sources.stream()).anyMatch(entry -> entry.getName().endsWith(".java"));
      assertThat(javadoc.getEntry("index.html")).isNotNull();
    }
    assertThat(Path.of(stem + ".pom")).isNotEmptyFile();
  }

  private static Shell.Run serve(Shell user, Path root, Path writable) throws IOException {
    return user.start(
        asUser(
            root.resolve("bin/tidelog"),
            "serve",
            root.resolve("config/server.properties"),
            "--data",
            writable.resolve("data"),
            "--listen",
            "127.0.0.1:0"));
  }

  /** The group reads only the new record, because it has committed the earlier ones. */
  private static void produceAndConsumeInGroup(Shell.Run broker, String value) throws Exception {
    String address = broker.line().replaceFirst("Tidelog is ready at ([^,]+),.*", "$1");
    Path input = Files.writeString(directory.resolve("input"), value + "\n");
    run("kcat", "-b", address, "-P", "-t", "events", "-z", "zstd", "-l", input);
    assertThat(
            run(
                "kcat",
                "-b",
                address,
                "-G",
                "readers",
                "-e",
                "-X",
                "auto.offset.reset=earliest",
                "events"))
        .containsExactly(value);
  }

  /** Root becomes nobody. Any other user is already unable to write to the packages. */
  private static Object[] asUser(Object... command) {
    List<Object> all = new ArrayList<>();
    if (IS_ROOT) {
      all.addAll(List.of("setpriv", "--reuid", NOBODY, "--regid", NOBODY, "--clear-groups"));
    }
    all.addAll(List.of(command));
    return all.toArray();
  }

  private static Path userDirectory(String name) throws Exception {
    Path made = Files.createDirectory(directory.resolve(name));
    run("chmod", "755", made);
    if (IS_ROOT) {
      run("chown", NOBODY, made);
    }
    return made;
  }

  private static String mappedFiles(Shell.Run broker) throws Exception {
    return String.join("\n", run(asUser("cat", "/proc/" + broker.process().pid() + "/maps")));
  }

  private static List<String> run(Object... command) throws Exception {
    return admin.start(command).output();
  }

  private static List<Path> list(Path parent) throws IOException {
    try (Stream<Path> files = Files.list(parent)) {
      return files.sorted().toList();
    }
  }
}
