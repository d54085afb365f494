package io.tidelog.cli.testapi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.cli.CommandRun;
import io.tidelog.cli.RunningCommand;
import io.tidelog.cli.security.FirstUsers;
import io.tidelog.config.BackupSettings;
import io.tidelog.config.TierSettings;
import io.tidelog.console.ConsoleSettings;
import io.tidelog.disk.DiskLock;
import io.tidelog.disk.DiskLockedException;
import io.tidelog.disk.NioDisk;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The invariants of {@link TestDirectories}, and the login. */
class TestApiGuardsTest {
  @TempDir Path root;
  private Path data;
  private TestDirectories directories;

  @BeforeEach
  void locate() {
    data = root.resolve("data");
    directories = new TestDirectories(List.of(data));
  }

  private Path create(String name) throws IOException {
    Files.createDirectories(root.resolve(name).getParent());
    return Files.createFile(root.resolve(name));
  }

  private String rejection(String... settings) throws IOException {
    try (RunningCommand serve =
        RunningCommand.start(ServedTestApi.arguments(data, "127.0.0.1:0", settings))) {
      assertThat(serve.nextLine()).isNull();
      assertThat(serve.exitCode()).isNotZero();
      return serve.err();
    }
  }

  @Test
  void a_test_directory_becomes_ordinary_only_without_its_mark_and_then_for_good()
      throws Exception {
    ServedTestApi.start(data).close();
    assertThat(CommandRun.of("verify", data.toString()).out()).doesNotContain("test-api");
    assertThat(rejection("tidelog.test.api.address=")).contains("was created for tests");

    Files.delete(data.resolve("test-api"));
    Broker.start(BrokerSettings.embedded(data)).close();

    assertThat(rejection()).contains("was not created with the test API");
  }

  @Test
  void one_directory_with_data_keeps_all_from_being_marked() throws Exception {
    create("real/orders-0/00000000000000000000.log");
    assertThat(rejection("log.dirs=" + data + "," + root.resolve("real")))
        .contains("real was not created with the test API");
    assertThat(data).doesNotExist();
  }

  @Test
  void a_store_or_a_cluster_is_rejected_before_any_file_is_written() throws Exception {
    assertThat(rejection(BackupSettings.LOCATION + "=" + root.resolve("store")))
        .contains("cannot run with the backup");
    assertThat(rejection(TierSettings.LOCATION + "=" + root.resolve("store")))
        .contains("cannot run with tiered storage");
    assertThat(
            rejection(
                "process.roles=broker",
                "node.id=2",
                "listeners=PLAINTEXT://127.0.0.1:" + Ports.free(),
                "controller.listener.names=CONTROLLER",
                "controller.quorum.voters=1@127.0.0.1:" + Ports.free()))
        .contains("cannot run with the settings of a cluster");
    assertThat(root).isEmptyDirectory();
  }

  @Test
  void the_consoles_permission_to_leave_loopback_does_not_cover_the_api() {
    var settings =
        BrokerSettings.of(
            Map.of("tidelog.test.api.address", ":0", "tidelog.console.allow.insecure", "true"));
    assertThatThrownBy(() -> ConsoleSettings.ofTestApi(settings))
        .hasMessageContainingAll(
            "would let other hosts delete all data", "tidelog.test.api.allow.insecure=true");
  }

  @Test
  void startup_deletes_data_only_to_finish_a_reset_and_follows_no_link() throws Exception {
    Path users = create("data/bootstrap.checkpoint");
    directories.prepare();
    Path own = create("data/orders-0/00000000000000000000.log");
    Path real = create("real/payments-0/00000000000000000000.log");
    Files.createSymbolicLink(data.resolve("payments-0"), real.getParent());
    directories.prepare();
    assertThat(own).exists();

    directories.requestReset();
    directories.prepare();

    assertThat(new NioDisk().list(data))
        .containsExactly(".lock", users.getFileName().toString(), "test-api");
    assertThat(real).exists();
  }

  @Test
  void a_reset_keeps_the_files_of_the_user() throws Exception {
    directories.prepare();
    List<Path> mine = List.of(create("data/notes.txt"), create("data/.git/HEAD"));
    Path checkpoint = create("data/log-start-offset-checkpoint");
    directories.requestReset();
    directories.prepare();
    assertThat(mine).allMatch(Files::exists);
    assertThat(checkpoint).doesNotExist();

    Path draft = create("data/draft-1/text");
    directories.requestReset();
    assertThatThrownBy(directories::prepare).hasMessageContaining("named like a partition");
    assertThat(draft).exists();
  }

  @Test
  void a_reset_deletes_nothing_in_a_directory_that_is_locked_or_holds_another_or_lost_its_mark()
      throws Exception {
    directories.prepare();
    Path log = create("data/a-0/00000000000000000000.log");
    directories.requestReset();

    DiskLock lock = new NioDisk().lock(data.resolve(".lock"));
    assertThatThrownBy(directories::prepare).isInstanceOf(DiskLockedException.class);
    lock.close();

    Path nested = create("data/a-0/node-1/meta.properties");
    assertThatThrownBy(directories::prepare)
        .hasMessageContaining("node-1 is another data directory");
    Files.delete(nested);

    Files.delete(data.resolve("test-api"));
    assertThatThrownBy(directories::prepare).hasMessageContaining("data was not created");
    assertThat(log).exists();
  }

  @Test
  @Tag("long")
  void a_reset_keeps_the_port_the_login_and_the_first_users_but_no_acl() throws Exception {
    FirstUsers users = new FirstUsers();
    users.add("admin", "a");
    users.add("guest", "g");
    users.store(data, InstantSource.system());
    String jaas = "org.apache.kafka.common.security.scram.ScramLoginModule required";
    try (ServedTestApi node =
        ServedTestApi.start(
            data,
            "listeners=SASL_PLAINTEXT://127.0.0.1:0",
            "sasl.enabled.mechanisms=SCRAM-SHA-512",
            "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users=User:admin")) {
      assertThat(node.runAs("", "reset").err()).contains("login");
      assertThat(node.runAs("admin:a@", "reset").exitCode()).isZero();
      try (Admin admin =
          Admin.create(
              Map.of(
                  "bootstrap.servers",
                  node.bootstrap(),
                  "security.protocol",
                  "SASL_PLAINTEXT",
                  "sasl.mechanism",
                  "SCRAM-SHA-512",
                  "sasl.jaas.config",
                  jaas + " username=admin password=a;"))) {
        var cluster =
            new ResourcePattern(ResourceType.CLUSTER, "kafka-cluster", PatternType.LITERAL);
        var alter =
            new AccessControlEntry("User:guest", "*", AclOperation.ALTER, AclPermissionType.ALLOW);
        admin.createAcls(List.of(new AclBinding(cluster, alter))).all().get();
      }

      String orders = "{'topic':'orders'}";
      assertThat(node.post("/records/send", orders, "admin:a").join().status()).isEqualTo(200);
      assertThat(node.post("/records/read", orders).join().status()).isEqualTo(401);
      Map.of(
              "/records/send", orders,
              "/records/read", orders,
              "/records/await", "{'topic':'orders','count':1}",
              "/groups/await-caught-up", "{'group':'billing'}",
              "/groups/await-assignment", "{'group':'billing'}")
          .forEach((path, body) ->
              assertThat(node.post(path, body, "guest:g").join().status()).as(path).isEqualTo(403));
      assertThat(node.post("/topics", "{'name':'new'}", "guest:g").join().error())
          .containsIgnoringCase("authorization failed");

      assertThat(node.runAs("guest:g@", "reset").exitCode()).isZero();

      assertThat(node.runAs("guest:g@", "reset").err()).contains("lacks the permission ALTER");
      assertThat(node.runAs("", "reset").err()).contains("login");
    }
  }

  @Test
  void a_user_creates_no_topic_without_create_and_sees_none_without_describe() throws Exception {
    String jaas = "org.apache.kafka.common.security.plain.PlainLoginModule required";
    try (ServedTestApi node =
            ServedTestApi.start(
                data,
                "listeners=SASL_PLAINTEXT://127.0.0.1:0",
                "sasl.enabled.mechanisms=PLAIN",
                "listener.name.sasl_plaintext.plain.sasl.jaas.config="
                    + jaas
                    + " user_admin=a user_guest=g;",
                "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users=User:admin");
        Admin admin =
            Admin.create(
                Map.of(
                    "bootstrap.servers",
                    node.bootstrap(),
                    "security.protocol",
                    "SASL_PLAINTEXT",
                    "sasl.mechanism",
                    "PLAIN",
                    "sasl.jaas.config",
                    jaas + " username=admin password=a;"))) {
      String fresh = "{'topic':'fresh'}";
      assertThat(node.post("/records/send", "{'topic':'payroll'}", "admin:a").join().status())
          .isEqualTo(200);
      allowGuest(admin, AclOperation.READ, ResourceType.TOPIC, "fresh");
      allowGuest(admin, AclOperation.WRITE, ResourceType.TOPIC, "fresh");
      assertThat(node.post("/records/read", fresh, "guest:g").join().error())
          .contains("lacks the permission ALTER");
      allowGuest(admin, AclOperation.ALTER, ResourceType.CLUSTER, "kafka-cluster");

      assertThat(node.post("/records/send", fresh, "guest:g").join().status()).isEqualTo(403);
      assertThat(node.post("/records/read", fresh, "guest:g").join().error())
          .contains("does not exist")
          .doesNotContain("payroll");
      assertThat(
              node.post("/records/await", "{'topic':'fresh','count':1,'timeoutMs':0}", "guest:g")
                  .join()
                  .error())
          .contains("does not exist")
          .doesNotContain("payroll");

      allowGuest(admin, AclOperation.CREATE, ResourceType.TOPIC, "fresh");
      assertThat(node.post("/records/send", fresh, "guest:g").join().status()).isEqualTo(200);
    }
  }

  private static void allowGuest(
      Admin admin, AclOperation operation, ResourceType type, String name) throws Exception {
    var entry = new AccessControlEntry("User:guest", "*", operation, AclPermissionType.ALLOW);
    admin
        .createAcls(
            List.of(new AclBinding(new ResourcePattern(type, name, PatternType.LITERAL), entry)))
        .all()
        .get();
  }
}
