package io.tidelog.tidy;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noMembers;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.ArchConfiguration;
import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Who may use whom. Arrows point only downward. */
@Tag("check")
class ArrowsTest {
  private static final String ROOT = "io.tidelog.";

  /** The packages by level, the lowest first. A package may use those of lower levels. */
  private static final List<Set<String>> LEVELS =
      List.of(
          Set.of("disk", "storage.text", "storage.pace", "security.certificate"),
          Set.of("schemas.format", "schemas.source"),
          Set.of("schemas", "registry.store"),
          Set.of("record", "storage.limit", "embedded.bridge", "testkit.fuzz"),
          Set.of("record.compress", "storage.ids", "storage.runtime"),
          Set.of("storage.checkpoint", "storage.config"),
          Set.of("storage.scan", "storage.journal"),
          Set.of("storage.filecache"),
          Set.of("storage.segment", "storage.producer", "storage.epoch", "testkit"),
          Set.of("storage.view"),
          Set.of("storage.txn", "storage.loss"),
          Set.of("storage.append"),
          Set.of("storage.log", "testkit.security", "testkit.kafka"),
          Set.of("storage.heal"),
          Set.of("storage.replica", "storage.move"),
          Set.of("storage.tier"),
          Set.of("storage.recovery", "storage.retention", "storage.compaction", "testkit.device"),
          Set.of("storage.readonly"),
          Set.of("storage.store", "storage.tools.explain", "storage.tools.verify", "member"),
          Set.of("storage.tools.repair", "library", "protocol", "config", "inspect"),
          Set.of("metadata", "net", "security.acl", "cli.terminal"),
          Set.of("controller", "metadata.repair", "metrics"),
          Set.of("healing"),
          Set.of("replication"),
          Set.of("replica"),
          Set.of("coordinator", "quota", "security.auth"),
          Set.of("coordinator.txn"),
          Set.of("coordinator.share"),
          Set.of("coordinator.group"),
          Set.of("handler.common", "metrics.snapshot"),
          Set.of("health"),
          Set.of("feature"),
          Set.of("share", "activity", "clock"),
          Set.of("lag"),
          Set.of(
              "handler.produce",
              "handler.fetch",
              "handler.group",
              "handler.share",
              "handler.txn",
              "handler.token",
              "handler.config",
              "handler.admin"),
          Set.of("handler"),
          Set.of("broker.node"),
          Set.of("broker", "cli.decode"),
          Set.of("objectstore", "faults"),
          Set.of("tiered.layout", "tiered.metadata", "objectstore.owner"),
          Set.of("tiered.read"),
          Set.of("tiered.log", "tiered.inspect"),
          Set.of("backup.format"),
          Set.of("backup.client"),
          Set.of("backup.write", "backup.restore"),
          Set.of("tiered", "backup"),
          Set.of("cluster.net"),
          Set.of("cluster.raft"),
          Set.of("cluster.broker", "cluster.controller", "cluster.fetch", "cluster.txn"),
          Set.of("cluster"),
          Set.of("http"),
          Set.of("http.access", "console.backend", "registry.node"),
          Set.of("console.records", "testclient"),
          Set.of("http.server", "console.metrics", "console.pages", "console.bytes"),
          Set.of("registry"),
          Set.of("console"),
          Set.of("cli.remote"),
          Set.of("cli.client", "cli.dump", "cli.verify"),
          Set.of("cli.topics", "cli.records", "cli.groups", "cli.configs"),
          Set.of("cli.transactions", "cli.cluster", "cli.security", "cli.schemas"),
          Set.of("cli.explain", "cli.testapi", "cli.backup"),
          Set.of("cli.repair"),
          Set.of("embedded", "embedded.isolated"),
          Set.of("junit", "junit.spring"),
          Set.of("cli.serve"),
          Set.of("cli"));

  /**
   * The one arrow against the order. {@code Broker.start} must reach the wiring, and the wiring
   * takes the API's settings and throws its exceptions.
   */
  private static final String WIRING_USES_API = "broker.node uses broker";

  private static final String[] WITHOUT_KAFKA = {
    "io.tidelog.storage..",
    "io.tidelog.disk..",
    "io.tidelog.record..",
    "io.tidelog.library..",
    "io.tidelog.testkit",
    "io.tidelog.testkit.fuzz",
    "io.tidelog.testkit.security",
    "io.tidelog.embedded",
    "io.tidelog.embedded.bridge",
    "io.tidelog.junit",
    "io.tidelog.cli",
    "io.tidelog.cli.dump..",
    "io.tidelog.cli.serve",
    "io.tidelog.cli.terminal..",
    "io.tidelog.cli.verify.."
  };

  private static JavaClasses classes;

  @BeforeAll
  static void read() {
    // The rules need only the names of other projects' classes, and loading those is slow.
    ArchConfiguration.get().setResolveMissingDependenciesFromClassPath(false);
    String tests = ArrowsTest.class.getProtectionDomain().getCodeSource().getLocation().getPath();
    classes =
        new ClassFileImporter()
            .withImportOption(location -> !location.contains(tests))
            .importPackages("io.tidelog");
  }

  private static String shortName(String packageName) {
    return packageName.substring(ROOT.length());
  }

  /** Which packages of ours each package uses. */
  private static Map<String, Set<String>> uses() {
    Map<String, Set<String>> uses = new TreeMap<>();
    for (JavaClass type : classes) {
      Set<String> used =
          uses.computeIfAbsent(shortName(type.getPackageName()), p -> new TreeSet<>());
      for (Dependency dependency : type.getDirectDependenciesFromSelf()) {
        String target = dependency.getTargetClass().getBaseComponentType().getPackageName();
        if (target.startsWith(ROOT) && !target.equals(type.getPackageName())) {
          used.add(shortName(target));
        }
      }
    }
    return uses;
  }

  private static int levelOf(String name) {
    for (int level = 0; level < LEVELS.size(); level++) {
      if (LEVELS.get(level).contains(name)) {
        return level;
      }
    }
    throw new AssertionError("package " + name + " has no level yet; give it one here");
  }

  @Test
  void packages_use_only_what_lies_below_them() {
    List<String> upward = new ArrayList<>();
    uses()
        .forEach((name, used) ->
            used.stream()
                .filter(target -> levelOf(target) >= levelOf(name))
                .forEach(target -> upward.add(name + " uses " + target)));
    assertThat(upward).containsExactly(WIRING_USES_API);
  }

  @Test
  void what_a_package_says_that_it_uses_is_what_it_uses() {
    Project project = Project.find();
    Map<String, Set<String>> uses = uses();
    Map<String, Set<String>> said = new TreeMap<>();
    for (Path info : project.files("package-info.java")) {
      String text = Project.read(info);
      String name = text.replaceFirst("(?s).*\\bpackage io\\.tidelog\\.([\\w.]+);.*", "$1");
      if (uses.containsKey(name)) {
        said.put(name, packagesIn(text));
      }
    }
    assertThat(said.keySet()).isEqualTo(uses.keySet());
    uses.entrySet().removeIf(used -> used.getValue().equals(said.get(used.getKey())));
    assertThat(uses).as("what these package-info files must list under Uses").isEmpty();
  }

  /** The names of our packages in the list that follows "Uses:", before any explanation. */
  private static Set<String> packagesIn(String packageInfo) {
    Matcher paragraph = Pattern.compile("(?s)<p>Uses: (.*?)\\.?\\n \\*\\n").matcher(packageInfo);
    Set<String> names = new TreeSet<>();
    if (paragraph.find()) {
      String list = paragraph.group(1).replaceAll("\\n \\*", " ").replaceAll("\\([^)]*\\)", "");
      for (String item : list.split(",| and ")) {
        String name = item.strip();
        if (LEVELS.stream().anyMatch(level -> level.contains(name))) {
          names.add(name);
        }
      }
    }
    return names;
  }

  @Test
  void the_engine_and_the_tools_for_its_files_know_no_kafka() {
    noClasses()
        .that()
        .resideInAnyPackage(WITHOUT_KAFKA)
        .should()
        .dependOnClassesThat()
        .resideInAPackage("org.apache.kafka..")
        .check(classes);
  }

  @Test
  void only_the_engine_changes_a_log_through_its_handle() {
    noClasses()
        .that()
        .resideOutsideOfPackage("io.tidelog.storage.[log|heal|replica|tier|move|compaction|store]")
        .should()
        .dependOnClassesThat()
        .haveNameMatching("io.tidelog.storage.log.(LogHandle|LogTruncation)")
        .orShould()
        .callMethodWhere(
            DescribedPredicate.describe(
                "appends without admission",
                call ->
                    call.getTargetOwner().getSimpleName().equals("LogAppender")
                        && Set.of("appendFetched", "continueAt").contains(call.getName())))
        .check(classes);
  }

  @Test
  void nothing_is_kept_only_for_old_programs() {
    noClasses().should().beAnnotatedWith(Deprecated.class).check(classes);
    noMembers().should().beAnnotatedWith(Deprecated.class).check(classes);
  }

  @Test
  void only_the_coordinator_knows_kafkas_coordinators() {
    noClasses()
        .that()
        .resideOutsideOfPackages("io.tidelog.coordinator..", "io.tidelog.inspect..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("org.apache.kafka.coordinator..")
        .check(classes);
  }

  @Test
  void handlers_and_coordinators_use_a_partition_without_its_log_or_its_role() {
    noClasses()
        .that()
        .resideInAnyPackage("io.tidelog.handler..", "io.tidelog.coordinator..")
        .should()
        .dependOnClassesThat()
        .haveNameMatching(
            "io.tidelog.(storage.log.PartitionLog|replication.(Leader|Follower)|replica.[A-Za-z]+Replica)")
        .orShould()
        .callMethod("io.tidelog.replica.Partition", "log")
        .check(classes);
  }

  /** The handlers of the share APIs are that feature's own entry point. */
  @Test
  void the_broker_the_handlers_and_health_know_features_only_through_the_seam() {
    noClasses()
        .that()
        .resideInAnyPackage("io.tidelog.handler..", "io.tidelog.health")
        .and()
        .resideOutsideOfPackage("io.tidelog.handler.share")
        .or()
        .haveNameMatching("io.tidelog.broker.(Broker|node.(RunningNode|NodeStartup|Parts))(\\$.*)?")
        .should()
        .dependOnClassesThat()
        .haveNameMatching(
            "io.tidelog.((share|tiered|backup)\\..*|metrics.\\w+Probe.*|config.(Tier|Backup)Settings|feature.\\w+Spec)")
        .check(classes);
  }

  @Test
  void features_reach_other_brokers_only_through_leaders() {
    noClasses()
        .that()
        .resideInAnyPackage(
            "io.tidelog.tiered..",
            "io.tidelog.objectstore..",
            "io.tidelog.backup..",
            "io.tidelog.share",
            "io.tidelog.coordinator.share")
        .should()
        .callMethodWhere(
            DescribedPredicate.describe(
                "sends to a broker",
                call -> Set.of("sendToBroker", "sendForUser").contains(call.getName())))
        .check(classes);
  }

  @Test
  void the_plugin_for_kafka_uses_only_the_packages_of_its_jar() {
    String[] jar = {"io.tidelog.disk", "io.tidelog.objectstore", "io.tidelog.tiered.layout"};
    noClasses()
        .that()
        .resideInAnyPackage(jar)
        .should()
        .dependOnClassesThat(
            JavaClass.Predicates.resideInAPackage("io.tidelog..")
                .and(JavaClass.Predicates.resideOutsideOfPackages(jar)))
        .check(classes);
  }

  @Test
  void the_running_broker_does_not_use_the_repair_tools() {
    noClasses()
        .that()
        .resideOutsideOfPackages(
            "io.tidelog.metadata.repair..", "io.tidelog.storage.tools.repair..", "io.tidelog.cli..")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("io.tidelog.metadata.repair..", "io.tidelog.storage.tools.repair..")
        .check(classes);
  }

  @Test
  void only_the_disk_opens_files() {
    noClasses()
        .that()
        .resideOutsideOfPackages(
            "io.tidelog.disk..",
            "io.tidelog.cli..",
            "io.tidelog.embedded",
            "io.tidelog.testkit.device",
            "io.tidelog.testkit.security..",
            "io.tidelog.security.auth", // Key stores and key sets are not data.
            "io.tidelog.testkit.fuzz..")
        .and()
        .doNotHaveFullyQualifiedName("io.tidelog.config.SettingsFile")
        .and()
        // It only parses a path.
        .doNotHaveFullyQualifiedName("io.tidelog.objectstore.StoreSettings") // It is not data.
        .and()
        .doNotHaveFullyQualifiedName("io.tidelog.config.BitnamiVariables") // It finds key stores.
        .and()
        .doNotHaveFullyQualifiedName("io.tidelog.schemas.SchemaFile") // It is not data.
        .and()
        .doNotHaveFullyQualifiedName("io.tidelog.config.SystemLimits") // It reads /proc.
        .and()
        .doNotHaveFullyQualifiedName("io.tidelog.faults.BrokerData") // It must follow no link.
        .and()
        .doNotHaveFullyQualifiedName("io.tidelog.testkit.kafka.OldKafka") // It runs other programs.
        .and()
        .doNotHaveFullyQualifiedName("io.tidelog.testkit.ChildJvm") // So does this class.
        .and()
        // Kafka's Raft client opens the metadata log of a cluster itself.
        .haveNameNotMatching(
            "io.tidelog.cluster.raft.(RaftNode|UnmappedRaftLog|HeapIndex|IdleSync)")
        .and()
        // It reads from a file that the Raft client has opened.
        .doNotHaveFullyQualifiedName("io.tidelog.cluster.controller.RaftHandlers$BufferChannel")
        .should()
        .dependOnClassesThat(
            DescribedPredicate.describe(
                "open files",
                type ->
                    Set.of(
                            "java.nio.file.Files",
                            "java.nio.channels.FileChannel",
                            "java.io.File",
                            "java.io.FileInputStream",
                            "java.io.FileOutputStream",
                            "java.io.RandomAccessFile")
                        .contains(type.getName())))
        .check(classes);
  }

  @Test
  void only_those_who_start_something_name_the_system_clock() {
    noClasses()
        .that()
        .doNotHaveFullyQualifiedName("io.tidelog.broker.Broker")
        .and()
        .doNotHaveFullyQualifiedName("io.tidelog.storage.store.LogStore")
        .and()
        .doNotHaveFullyQualifiedName("io.tidelog.library.LogDirectory")
        .and()
        .doNotHaveFullyQualifiedName("io.tidelog.cli.Program")
        .and()
        .doNotHaveFullyQualifiedName("io.tidelog.cli.Tidelog")
        .and()
        .doNotHaveFullyQualifiedName("io.tidelog.cli.serve.Serving")
        .and()
        .doNotHaveFullyQualifiedName("io.tidelog.faults.MovableClock")
        .and()
        // Other servers date certificates and OAuth tokens by the real time.
        .doNotHaveFullyQualifiedName("io.tidelog.security.auth.SaslMechanism")
        .and()
        .resideOutsideOfPackage("io.tidelog.testkit.security")
        .and()
        .doNotHaveFullyQualifiedName("io.tidelog.storage.tools.repair.Repair")
        .should()
        .callMethod(System.class, "currentTimeMillis")
        .orShould()
        .callMethod(java.time.InstantSource.class, "system")
        .orShould()
        .callMethod(java.time.Clock.class, "systemUTC")
        .orShould()
        .callMethod(java.time.Instant.class, "now")
        .check(classes);
  }

  @Test
  void nobody_ends_the_process_but_a_program() {
    noClasses()
        .that()
        .resideOutsideOfPackages("io.tidelog.cli..", "io.tidelog.testkit.fuzz..")
        .should()
        .callMethod(System.class, "exit", int.class)
        .orShould()
        .callMethod(Runtime.class, "halt", int.class)
        .check(classes);
  }

  @Test
  void no_module_prints_but_the_program() {
    noClasses()
        .that()
        .resideOutsideOfPackages("io.tidelog.cli..", "io.tidelog.testkit..")
        .should()
        .accessField(System.class, "out")
        .orShould()
        .accessField(System.class, "err")
        .check(classes);
  }
}
