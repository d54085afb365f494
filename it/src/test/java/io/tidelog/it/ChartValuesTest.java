package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.tidelog.broker.BrokerSettings;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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
    Path values = Files.writeString(directory.resolve("values.yaml"), file);
    Path chart = PackageTree.PROJECT.resolve("dist/helm");
    return shell.start("helm", "template", "kafka", chart, "-f", values, "--set", "image=x," + set);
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
    JsonNode files = find(helm(file, set).output(), "ConfigMap", "kafka");
    Properties values = new Properties();
    values.load(new StringReader(files.at("/data/kafka-0").asText()));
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

  @Test
  void a_cluster_without_a_login_needs_consent() throws Exception {
    for (String open : List.of("", "allowInsecure: 'false'", "tlsSecret: tls")) {
      Shell.Run run = helm(open, "replicaCount=3");
      assertThat(run.process().waitFor()).as(open).isEqualTo(1);
      assertThat(run.errors()).contains("Set usersSecret, or allowInsecure=true");
    }
    for (String chosen :
        List.of(
            "allowInsecure=true",
            "usersSecret=users",
            "tlsSecret=tls,settings.ssl.client.auth=required")) {
      assertThat(warnings("replicaCount: 3", chosen)).isEmpty();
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
        tls: {enabled: true}
        storage: {storageClass: fast}
        metrics: {enabled: "false"}
        acls: {superUsers: [admin]}
        external: {type: NodePort}
        safeStopSeconds: 10m
        """;
    assertThat(warnings(file, "replicaCount=3,allowInsecure=true"))
        .satisfiesExactly(
            line -> assertThat(line).contains("metrics.enabled is the text"),
            line -> assertThat(line).contains("no value \"storage.storageClass\"", "className"),
            line -> assertThat(line).contains("no value \"tls\""),
            line -> assertThat(line).contains("acls.superUsers has no effect"),
            line -> assertThat(line).contains("without external.addresses"),
            line -> assertThat(line).contains("safeStopSeconds is not a number"));
  }

  @Test
  void the_charts_own_values_and_those_of_a_parent_chart_get_no_warning() throws Exception {
    Path secure = PackageTree.PROJECT.resolve("it/src/test/resources/image/values-secure.yaml");
    assertThat(warnings(Files.readString(secure), "global.a=b,safeStopSeconds=0")).isEmpty();
  }
}
