package io.tidelog.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import com.sun.net.httpserver.HttpServer;
import io.tidelog.broker.BrokerSettings;
import java.io.IOException;
import java.io.StringReader;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What Helm makes of the values that users type. */
class ChartValuesTest {
  @TempDir Path directory;
  private Shell shell;

  @BeforeEach
  void findHelm() {
    Prerequisite.HELM.require();
    shell = new Shell(directory).set("HOME", directory);
  }

  @AfterEach
  void close() {
    if (shell != null) {
      shell.close();
    }
  }

  private Shell.Run helm(String file, String set) throws IOException {
    return helmWithoutConsent(file, "allowInsecure=true," + set, "client");
  }

  /** With "server", Helm looks the installed release up. */
  private Shell.Run helmWithoutConsent(String file, String set, String lookup) throws IOException {
    Path values = Files.writeString(directory.resolve("values.yaml"), file);
    Path chart = PackageTree.PROJECT.resolve("dist/helm");
    return shell.start(
        "helm",
        "template",
        "kafka",
        chart,
        "-f",
        values,
        "--set",
        "image=x," + set,
        "--dry-run=" + lookup,
        "--disable-openapi-validation",
        "--take-ownership");
  }

  private static JsonNode find(List<String> output, String kind, String name) throws IOException {
    for (String text : String.join("\n", output).split("(?m)^---$", -1)) {
      JsonNode object = new YAMLMapper().readTree(text);
      if (object.path("kind").asText().equals(kind)
          && object.at("/metadata/name").asText().equals(name)) {
        return object;
      }
    }
    throw new AssertionError("no " + kind + " " + name + " in " + output);
  }

  private Map<String, String> settings(String file, String set) throws Exception {
    JsonNode files = find(helm(file, set).output(), "Secret", "kafka-settings");
    Properties values = new Properties();
    values.load(new StringReader(files.at("/stringData/kafka-0").asText()));
    BrokerSettings settings = BrokerSettings.of(values);
    assertThat(settings.withoutEffect()).isEmpty();
    return settings.explicit();
  }

  private List<String> warnings(String file, String set) throws Exception {
    return helm(file, set).output().stream().filter(line -> line.contains("WARNING")).toList();
  }

  @Test
  void a_setting_with_dots_in_its_name_reaches_the_node_and_replaces_the_charts_own()
      throws Exception {
    String set =
        "settings.log.retention.ms=-1,settings.log.dirs=/other,settings.log.cleanup.policy={compact,delete},"
            + "settings.authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer,"
            + "settings.super.users={User:a,User:b},settings.num\\.partitions=3";
    assertThat(settings("", set))
        .containsEntry("log.retention.ms", "-1")
        .containsEntry("log.dirs", "/other")
        .containsEntry("log.cleanup.policy", "compact,delete")
        .containsEntry("super.users", "User:a;User:b")
        .containsEntry("num.partitions", "3")
        .containsKey("authorizer.class.name");
  }

  @Test
  void numbers_booleans_lists_and_nulls_of_a_file_are_written_as_the_node_reads_them()
      throws Exception {
    String file =
        """
        settings:
          log.retention.bytes: 10000000000
          log.flush.interval.messages: 9223372036854775807
          log.cleaner: {min.cleanable.ratio: 0.25, min.compaction.lag.ms: 0}
          log.cleanup.policy: []
          auto.create.topics.enable: false
          num.partitions: null
          log.dirs: null
        """;
    assertThat(settings(file, "replicaCount=1"))
        .containsEntry("log.retention.bytes", "10000000000")
        .containsEntry("log.flush.interval.messages", Long.toString(Long.MAX_VALUE))
        .containsEntry("log.cleaner.min.cleanable.ratio", "0.25")
        .containsEntry("log.cleaner.min.compaction.lag.ms", "0")
        .containsEntry("log.cleanup.policy", "")
        .containsEntry("auto.create.topics.enable", "false")
        .containsEntry("log.dirs", "/var/lib/kafka/data/log")
        .doesNotContainKey("num.partitions");
  }

  /** The chart cannot tell which came last, and the wrong choice could delete records. */
  @Test
  void two_forms_of_a_name_must_agree() throws Exception {
    String file = "settings: {log.retention.ms: 1000}";
    assertThat(settings(file, "settings.log.retention.ms=1000"))
        .containsEntry("log.retention.ms", "1000");

    Shell.Run run = helm(file, "settings.log.retention.ms=-1");

    assertThat(run.process().waitFor()).isEqualTo(1);
    assertThat(run.errors()).contains("--set 'settings.log\\.retention\\.ms=VALUE'");
    assertThat(settings(file, "settings.log\\.retention\\.ms=-1"))
        .containsEntry("log.retention.ms", "-1");
  }

  private static String rejection(Shell.Run run) throws Exception {
    assertThat(run.process().getInputStream().readAllBytes()).isEmpty();
    assertThat(run.process().waitFor()).isEqualTo(1);
    return run.errors();
  }

  @ParameterizedTest
  @ValueSource(strings = {"replicaCount: 1", "replicaCount: 3"})
  void listeners_without_a_login_need_consent(String file) throws Exception {
    for (String open :
        List.of(
            "allowInsecure=false",
            "tlsSecret=tls",
            "tlsSecret=tls,settings.listener.name.controller.ssl.client.auth=required")) {
      assertThat(rejection(helmWithoutConsent(file, open, "client")))
          .contains("Set usersSecret, or allowInsecure=true");
    }
    for (String chosen :
        List.of(
            "allowInsecure=true",
            "usersSecret=users",
            "tlsSecret=tls,settings.ssl.client.auth=required")) {
      assertThat(helmWithoutConsent(file, chosen, "client").output())
          .noneMatch(line -> line.contains("WARNING"));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"secrets/kafka-settings", "configmaps/kafka"})
  void an_upgrade_of_one_node_needs_consent_only_if_it_removes_the_login(String object)
      throws Exception {
    Map<String, String> responses = new ConcurrentHashMap<>();
    HttpServer kubernetes = serveAsKubernetes(responses);
    try {
      install(responses, object, "PLAINTEXT");
      assertThat(helmWithoutConsent("", "replicaCount=1", "server").output()).isNotEmpty();
      assertThat(rejection(helmWithoutConsent("", "replicaCount=3,usersSecret=u", "server")))
          .contains("cannot go from 1 to 3");

      install(responses, object, "SASL_PLAINTEXT");
      assertThat(rejection(helmWithoutConsent("", "replicaCount=1", "server")))
          .contains("Any pod could read and change all records");
    } finally {
      kubernetes.stop(0);
    }
  }

  private static void install(Map<String, String> responses, String object, String protocol) {
    String file = "listener.security.protocol.map=CLIENT:" + protocol;
    boolean isSecret = object.startsWith("secrets");
    responses.put(
        "/api/v1/namespaces/default/" + object,
        """
        {"apiVersion": "v1", "kind": "%s", "data": {"kafka-0": "%s"}}\
        """
            .formatted(
                isSecret ? "Secret" : "ConfigMap",
                isSecret ? Base64.getEncoder().encodeToString(file.getBytes(UTF_8)) : file));
  }

  /** Serves as much of Kubernetes' API as Helm's lookup needs, and makes Helm use it. */
  private HttpServer serveAsKubernetes(Map<String, String> responses) throws IOException {
    String discovery =
        """
        /version {"major": "1", "minor": "35", "gitVersion": "v1.35.0"}
        /api {"versions": ["v1"]}
        /api/v1 {"groupVersion": "v1", "resources": [\
        {"name": "secrets", "kind": "Secret", "namespaced": true},\
        {"name": "configmaps", "kind": "ConfigMap", "namespaced": true},\
        {"name": "services", "kind": "Service", "namespaced": true}]}
        /apis {"groups": [{"name": "apps", "versions": [{"groupVersion": "apps/v1", "version": "v1"}]}]}
        /apis/apps/v1 {"groupVersion": "apps/v1", "resources": [\
        {"name": "statefulsets", "kind": "StatefulSet", "namespaced": true}]}
        """;
    discovery.lines().map(line -> line.split(" ", 2)).forEach(row -> responses.put(row[0], row[1]));
    HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext(
        "/",
        exchange -> {
          String body = responses.get(exchange.getRequestURI().getPath());
          exchange.getResponseHeaders().add("Content-Type", "application/json");
          exchange.sendResponseHeaders(body == null ? 404 : 200, 0);
          exchange.getResponseBody().write((body == null ? "" : body).getBytes(UTF_8));
          exchange.close();
        });
    server.start();
    shell.set("HELM_KUBEAPISERVER", "http://127.0.0.1:" + server.getAddress().getPort());
    return server;
  }

  @Test
  void no_setting_lands_outside_the_secret() throws Exception {
    String set = "settings.ssl.key.password=hunter2,settings.rsm.config.account=hunter2";
    List<String> objects =
        List.of(String.join("\n", helm("", set).output()).split("(?m)^---$", -1));

    assertThat(objects)
        .filteredOn(object -> object.contains("hunter2"))
        .singleElement()
        .asString()
        .contains("kind: Secret");
    assertThat(objects).anyMatch(object -> object.contains("secretName: kafka-settings"));
  }

  @Test
  void misspelt_names_and_wrong_types_are_rejected() throws Exception {
    String file =
        """
        userSecret: users
        acls: {enable: true}
        storage: {storageClass: fast}
        metrics: {enabled: "false"}
        external: {allowInsecure: "no", type: Nodeport}
        safeStopSeconds: 10m
        """;
    assertThat(rejection(helm(file, "replicaCount=1")))
        .contains("'userSecret'", "'enable'", "'storageClass'", "/metrics/enabled")
        .contains("/external/allowInsecure", "/external/type", "/safeStopSeconds");
    assertThat(rejection(helmWithoutConsent("allowInsecure: 'false'", "replicaCount=3", "client")))
        .contains("/allowInsecure");
  }

  @Test
  void every_example_of_the_manual_is_accepted() throws Exception {
    String page = Files.readString(PackageTree.PROJECT.resolve("docs/operate/kubernetes.md"));
    List<MatchResult> examples =
        Pattern.compile("(?s)```yaml\n(.*?)```").matcher(page).results().toList();
    assertThat(examples).isNotEmpty();
    for (MatchResult example : examples) {
      assertThat(warnings(example.group(1), "userId=auto")).isEmpty();
    }
  }

  @Test
  void annotations_and_node_labels_keep_their_dots() throws Exception {
    String set =
        "podAnnotations.example.com/team=a,nodeSelector.kubernetes.io/os=linux,"
            + "external.annotations.example.com/internal=true";
    List<String> output = helm("external: {addresses: ['a:1'], allowInsecure: true}", set).output();

    JsonNode pod = find(output, "StatefulSet", "kafka").at("/spec/template");
    assertThat(pod.at("/metadata/annotations").path("example.com/team").asText()).isEqualTo("a");
    assertThat(pod.at("/spec/nodeSelector")).hasToString("{\"kubernetes.io/os\":\"linux\"}");
    assertThat(find(output, "Service", "kafka-0-external").at("/metadata/annotations"))
        .hasToString("{\"example.com/internal\":\"true\"}");
  }

  @Test
  void each_value_without_effect_gets_a_warning() throws Exception {
    String file =
        """
        acls: {superUsers: [admin]}
        external: {type: NodePort}
        """;
    assertThat(warnings(file, "replicaCount=3"))
        .satisfiesExactly(
            line -> assertThat(line).contains("acls.superUsers has no effect"),
            line -> assertThat(line).contains("without external.addresses"));
  }

  @Test
  void the_charts_own_values_and_those_of_a_parent_chart_get_no_warning() throws Exception {
    Path secure = PackageTree.PROJECT.resolve("it/src/test/resources/image/values-secure.yaml");
    assertThat(warnings(Files.readString(secure), "global.a=b,enabled=true,safeStopSeconds=0"))
        .isEmpty();
  }
}
