package io.tidelog.cli.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.broker.BrokerSettings;
import io.tidelog.cli.CommandRun;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.config.SettingsFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import javax.security.sasl.SaslException;
import org.apache.kafka.common.metadata.UserScramCredentialRecord;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ClientFirstMessage;
import org.apache.kafka.common.security.ssl.SslPrincipalMapper;
import org.apache.kafka.metadata.bootstrap.BootstrapMetadata;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The files of {@code tidelog init} for a cluster. The tests of the guides start such nodes. */
class ClusterInitTest {
  private static final String NODES = "--nodes 127.0.0.1,127.0.0.2,127.0.0.3";

  @TempDir Path directory;

  private CommandRun init(String options) {
    return CommandRun.of(("init " + options + " " + directory).split(" ", -1));
  }

  private CommandRun succeed(String options) {
    CommandRun run = init(options);
    assertThat(run.exitCode()).as(run.err()).isZero();
    return run;
  }

  private Map<String, String> settingsOf(String host) throws IOException {
    return SettingsFile.read(directory.resolve(host).resolve("server.properties"));
  }

  /** The contents of all files, by relative path. */
  private Map<String, String> files() throws IOException {
    Map<String, String> files = new TreeMap<>();
    try (Stream<Path> all = Files.walk(directory)) {
      for (Path file : all.filter(Files::isRegularFile).toList()) {
        files.put(
            directory.relativize(file).toString(),
            Files.readString(file, StandardCharsets.ISO_8859_1));
      }
    }
    return files;
  }

  /** As Kafka's controller reads them. */
  private List<String> firstUsersOf(String host) {
    return BootstrapMetadata.fromCheckpointFile(
            directory.resolve(host + "/data/bootstrap.checkpoint"))
        .records()
        .stream()
        .filter(record -> record.message() instanceof UserScramCredentialRecord)
        .map(record -> ((UserScramCredentialRecord) record.message()).name())
        .toList();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", " --secure"})
  void every_setting_of_a_controller_and_of_a_broker_has_an_effect(String secure)
      throws IOException {
    succeed(NODES + ",127.0.0.4 --port 7000 --install-dir /var/lib/tidelog" + secure);

    for (String host : List.of("127.0.0.3", "127.0.0.4")) {
      assertThat(BrokerSettings.of(settingsOf(host)).withoutEffect()).isEmpty();
      assertThat(settingsOf(host))
          .containsEntry("cluster.id", settingsOf("127.0.0.1").get("cluster.id"))
          .containsEntry("node.id", host.substring(8))
          .containsEntry("process.roles", host.endsWith("3") ? "broker,controller" : "broker")
          .containsEntry(
              "controller.quorum.bootstrap.servers", "127.0.0.1:7001,127.0.0.2:7001,127.0.0.3:7001")
          .containsEntry("default.replication.factor", "3")
          .containsEntry("min.insync.replicas", "2")
          .containsEntry("log.dirs", "/var/lib/tidelog/data");
      assertThat(settingsOf(host).toString()).doesNotContain(directory.toString());
    }
  }

  @Test
  void each_secret_is_in_one_private_file_and_no_node_has_the_password_or_the_authoritys_key()
      throws IOException {
    CommandRun run = succeed(NODES + " --secure --admin root");

    Map<String, String> files = files();
    String password =
        files.get("client.properties").replaceFirst("(?s).*password=\"(\\w+)\".*", "$1");
    assertThat(password).hasSize(48);
    assertThat(run.out() + run.err()).doesNotContain(password);
    assertThat(files.values()).filteredOn(text -> text.contains(password)).hasSize(1);
    for (String name : files.keySet()) {
      if (files.get(name).contains("PRIVATE KEY")) {
        String key = files.get(name).split("-----", -1)[2];
        assertThat(name).matches("authority\\.key|[0-9.]+/node\\.pem");
        assertThat(files.values()).filteredOn(text -> text.contains(key)).hasSize(1);
      }
    }
    for (String secret :
        List.of(
            "authority.key",
            "client.properties",
            "127.0.0.2/node.pem",
            "127.0.0.2/data/bootstrap.checkpoint")) {
      assertThat(Files.getPosixFilePermissions(directory.resolve(secret)))
          .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }
    assertThat(files.get("127.0.0.2/server.properties")).doesNotContain("password");
    assertThat(firstUsersOf("127.0.0.2")).containsExactly("root", "root");
  }

  @Test
  void an_added_node_gets_the_next_id_and_a_broker_changes_no_other_node() throws IOException {
    succeed("--nodes a,b,c --secure");
    Map<String, String> before = files();
    before.remove("init.properties");

    succeed("--add-node D");
    assertThat(files()).containsAllEntriesOf(before);
    succeed("--add-node 2001:db8::5 --controllers 2001:db8::5");

    assertThat(settingsOf("d"))
        .containsEntry("cluster.id", settingsOf("a").get("cluster.id"))
        .containsEntry("node.id", "4")
        .containsEntry("listeners", "SASL_SSL://d:9092,INTERNAL://d:9094");
    assertThat(settingsOf("2001_db8__5"))
        .containsEntry("node.id", "5")
        .containsEntry(
            "controller.quorum.bootstrap.servers", "a:9093,b:9093,c:9093,[2001:db8::5]:9093");
    assertThat(directory.resolve("d/authority.pem")).hasContent(before.get("authority.pem"));
  }

  @Test
  void an_added_controller_is_listed_in_the_other_nodes_files_which_keep_their_edits()
      throws IOException {
    succeed("--nodes a,b,c --allow-insecure");
    Path file = directory.resolve("a/server.properties");
    String edited = Files.readString(file).replace(",c:9093", "") + "num.io.threads=3\n";
    Files.setPosixFilePermissions(
        Files.writeString(file, edited), PosixFilePermissions.fromString("rw-------"));
    Files.move(directory.resolve("c"), directory.resolve("removed"));

    CommandRun run = succeed("--add-node d,e --controllers d");

    assertThat(file).hasContent(edited.replace(",b:9093", ",b:9093,d:9093"));
    assertThat(Files.getPosixFilePermissions(file))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    assertThat(settingsOf("b").get("controller.quorum.bootstrap.servers")).endsWith(",d:9093");
    assertThat(directory.resolve("c")).doesNotExist();
    assertThat(run.out() + run.err())
        .contains(
            "add d:9093 to controller.quorum.bootstrap.servers",
            "tidelog cluster add-node 4 5 --execute --command-config ");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", " --secure"})
  void an_added_node_gets_the_edits_of_a_sibling_except_those_about_that_node(String secure)
      throws IOException {
    succeed(NODES + secure);
    Path file = directory.resolve("127.0.0.1/server.properties");
    String edits =
        """
        log.retention.ms=-1
        min.insync.replicas=3
        ssl.key.password=\\ gehe\\\\im\\n\u00e4
        broker.rack=left
        tidelog.console.listener=127.0.0.1:8080
        """;
    Files.writeString(
        file, Files.readString(file).replace("log.retention.hours=168\n", "") + edits);
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));

    CommandRun run = succeed("--add-node 127.0.0.4");

    Path added = directory.resolve("127.0.0.4/server.properties");
    assertThat(settingsOf("127.0.0.4"))
        .containsEntry("node.id", "4")
        .containsEntry("process.roles", "broker")
        .containsEntry("log.retention.ms", "-1")
        .containsEntry("min.insync.replicas", "3")
        .containsEntry("ssl.key.password", settingsOf("127.0.0.1").get("ssl.key.password"))
        .doesNotContainKeys("log.retention.hours", "broker.rack", "tidelog.console.listener");
    assertThat(Files.readString(added)).containsOnlyOnce("min.insync.replicas");
    assertThat(Files.getPosixFilePermissions(added)).isEqualTo(Files.getPosixFilePermissions(file));
    assertThat(run.out() + run.err())
        .contains("describe that node: broker.rack, tidelog.console.listener.", "files differ")
        .doesNotContain("gehe");
  }

  @Test
  void add_node_says_when_it_has_no_sibling_and_stops_at_an_invalid_one() throws IOException {
    succeed(NODES);
    Files.writeString(directory.resolve("127.0.0.1/server.properties"), "log.dirs=\\user");
    CommandRun rejected = init("--add-node 127.0.0.4");
    assertThat(rejected.exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(rejected.err()).contains("server.properties is invalid");
    assertThat(directory.resolve("127.0.0.4")).doesNotExist();

    for (int id = 1; id <= 3; id++) {
      Files.delete(directory.resolve("127.0.0." + id + "/server.properties"));
    }
    CommandRun run = succeed("--add-node 127.0.0.4");
    assertThat(run.out() + run.err()).contains("the new file has the defaults");
  }

  @Test
  void an_added_node_does_not_list_a_controller_that_was_removed() throws IOException {
    succeed("--nodes a,b,c --allow-insecure");
    Files.move(directory.resolve("c"), directory.resolve("removed"));
    for (String host : List.of("a", "b")) {
      Path file = directory.resolve(host).resolve("server.properties");
      Files.writeString(file, Files.readString(file).replace(",c:9093", ""));
    }

    succeed("--add-node d");

    assertThat(settingsOf("d"))
        .containsEntry("controller.quorum.bootstrap.servers", "a:9093,b:9093");
  }

  @Test
  void no_scram_login_can_carry_the_name_that_makes_a_node_a_super_user() throws IOException {
    succeed("--nodes a,b,c --secure");
    Map<String, String> settings = settingsOf("a");

    String node =
        SslPrincipalMapper.fromRules(settings.get("ssl.principal.mapping.rules"))
            .getName(ClusterLayout.NODE_SUBJECT);

    assertThat(settings).containsEntry("super.users", "User:admin;User:" + node);
    assertThat(scramLoginOf(ClusterLayout.NODE_SUBJECT).saslName()).isNotEmpty();
    assertThatThrownBy(() -> scramLoginOf(node)).isInstanceOf(SaslException.class);
  }

  private static ClientFirstMessage scramLoginOf(String user) throws SaslException {
    String message = "n,,n=" + ScramFormatter.saslName(user) + ",r=nonce";
    return new ClientFirstMessage(message.getBytes(StandardCharsets.UTF_8));
  }

  @Test
  void a_renewal_names_a_node_without_a_directory_and_gives_it_no_key() throws IOException {
    succeed("--nodes a,b,c --secure");
    Files.move(directory.resolve("b"), directory.resolve("removed-b"));

    CommandRun run = succeed("--renew");

    assertThat(directory.resolve("b")).doesNotExist();
    assertThat(run.out() + run.err()).contains("c/node.pem", "no directory here: b.");
    Files.move(directory.resolve("a"), directory.resolve("removed-a"));
    Files.move(directory.resolve("c"), directory.resolve("removed-c"));
    assertThat(init("--renew").exitCode()).isEqualTo(ExitCode.USAGE);
    Files.createDirectory(directory.resolve("a"));
    succeed("--renew");
    assertThat(directory.resolve("a/node.pem")).exists();
  }

  @Test
  void a_node_whose_directory_was_moved_away_is_written_again_with_its_id() throws IOException {
    succeed("--nodes a,b,c --allow-insecure");
    Map<String, String> before = settingsOf("b");
    assertThat(init("--add-node b").err()).contains("b exists");
    Files.move(directory.resolve("b"), directory.resolve("moved"));

    succeed("--add-node b");

    assertThat(settingsOf("b")).isEqualTo(before);
  }

  @Test
  void a_renewal_replaces_only_the_nodes_keys() throws IOException {
    succeed(NODES + " --secure");
    Map<String, String> before = files();

    succeed("--renew --days 30");

    Map<String, String> after = files();
    assertThat(after).containsOnlyKeys(before.keySet());
    assertThat(before.keySet())
        .filteredOn(name -> !before.get(name).equals(after.get(name)))
        .containsExactly("127.0.0.1/node.pem", "127.0.0.2/node.pem", "127.0.0.3/node.pem");
    assertThat(Files.getPosixFilePermissions(directory.resolve("127.0.0.1/node.pem")))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
  }

  @ParameterizedTest
  @CsvSource({
    "authority.key, garbage, --renew, authority.key is invalid",
    "authority.key, garbage, --add-node d, authority.key is invalid",
    "init.properties, '', --renew, init.properties is invalid",
    "init.properties, 'cluster.id=x\nport=1\nnodes=../a,b,c', --renew, expected a host name",
    "notes, '', '--nodes x,y,z --allow-insecure', client.properties exists"
  })
  void a_rejected_command_changes_no_file_of_a_cluster(
      String file, String text, String options, String message) throws IOException {
    succeed("--nodes a,b,c --secure");
    Files.writeString(directory.resolve(file), text);
    Map<String, String> before = files();

    CommandRun run = init(options);

    assertThat(run.exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(run.err()).contains(message);
    assertThat(files()).isEqualTo(before);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--nodes 3 | expected hosts",
        "--nodes a,b,c | add --secure for TLS, logins and ACLs, or --allow-insecure",
        "--host a | add --secure for TLS, logins and ACLs, or --allow-insecure",
        "--nodes a,b,c --secure --allow-insecure | cannot be used with --secure",
        "--nodes a,b | expected 3 to 1000",
        "--nodes a,b,A | a is listed twice",
        "--nodes a,b,c:9092 | without a port",
        "--nodes a,b,../c | expected a host name",
        "--nodes a,b,1.2.3.999 | expected hosts",
        "--nodes a,b,localhost | loopback",
        "--nodes a,b,c --controllers a | expected at least 3",
        "--nodes a,b,c --controllers a,b,d | of the nodes",
        "--nodes a,b,c --secure --port 65534 | expected 1 to 65533",
        "--nodes a,b,c --secure --days 0 | expected 1 to 3650",
        "--nodes a,b,c --admin root | without --secure",
        "--nodes a,b,c --install-dir here | absolute path",
        "--nodes a,b,c --host d | --host cannot be used with --nodes",
        "--add-node d --secure | --secure cannot be used with --add-node",
        "--install-dir /srv | cannot be used without --nodes",
        "--add-node d | init.properties does not exist",
        "--renew | init.properties does not exist"
      })
  void bad_input_leaves_nothing(String options, String message) {
    CommandRun run = init(options);

    assertThat(run.exitCode()).isNotZero();
    assertThat(run.err().lines()).singleElement().asString().contains(message);
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void a_new_controller_takes_first_users_and_a_broker_does_not() {
    succeed(NODES + ",127.0.0.4");

    for (String user : List.of("admin", "node", "admin")) {
      assertThat(addUser(user, "127.0.0.1").exitCode()).isZero();
    }

    assertThat(firstUsersOf("127.0.0.1")).containsExactly("node", "node", "admin", "admin");
    assertThat(addUser("admin", "127.0.0.4").err()).contains("to each controller");
  }

  private CommandRun addUser(String name, String host) {
    String settings = directory.resolve(host + "/server.properties").toString();
    return CommandRun.of("users", "add", name, "--password", "x", "--server-config", settings);
  }
}
