package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tidelog.testkit.Ports;
import io.tidelog.testkit.security.TestAuthority;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Installs the Helm chart in a real API server without a kubelet, and runs the pods that it stores
 * as containers. Only {@code ./dev image} runs it.
 */
class ChartTrial {
  private static final Path CHART = PackageTree.PROJECT.resolve("dist/helm");
  private static final String DOMAIN = ".kafka-nodes.default.svc.cluster.local";
  private static final Map<String, String> USERS =
      Map.of("client-users", "app", "client-passwords", "one", "node-password", "two");

  @TempDir static Path directory;
  private static Containers containers;
  private static Shell shell;

  @BeforeAll
  static void startApiServer() throws Exception {
    containers = new Containers(directory);
    shell = containers.shell.set("KUBECONFIG", directory.resolve("config"));
    TestAuthority authority = new TestAuthority("CN=authority");
    TestAuthority.Identity identity =
        authority.issue("CN=test", Instant.now().plusSeconds(3600), "*" + DOMAIN);
    Files.writeString(directory.resolve("tls.crt"), identity.certificatePem());
    Files.writeString(directory.resolve("tls.key"), identity.traditionalKeyPem());
    Files.writeString(directory.resolve("ca.crt"), authority.certificatePem());
    Files.writeString(directory.resolve("tokens"), "token,admin,1,system:masters\n");
    String etcd = "http://127.0.0.1:" + Ports.free();
    int port = Ports.free();
    shell.start(
        "etcd",
        "--listen-client-urls",
        etcd,
        "--advertise-client-urls",
        etcd,
        "--listen-peer-urls",
        "http://127.0.0.1:" + Ports.free());
    shell.start(
        "kube-apiserver",
        "--etcd-servers",
        etcd,
        "--bind-address=127.0.0.1",
        "--advertise-address=192.0.2.1",
        "--secure-port",
        port,
        "--tls-cert-file=tls.crt",
        "--tls-private-key-file=tls.key",
        "--token-auth-file=tokens",
        "--disable-admission-plugins=ServiceAccount,TaintNodesByCondition",
        "--endpoint-reconciler-type=none",
        "--service-account-key-file=tls.crt",
        "--service-account-signing-key-file=tls.key",
        "--service-account-issuer=https://localhost",
        "--service-cluster-ip-range=10.96.0.0/24");
    Files.writeString(
        directory.resolve("config"),
        """
        ---
        {kind: Config, apiVersion: v1, current-context: c, contexts: [{name: c, context: {cluster: c, user: c}}], users: [{name: c, user: {token: token}}],
         clusters: [{name: c, cluster: {server: "https://127.0.0.1:%d", certificate-authority: ca.crt}}]}
        """
            .formatted(port));
    await()
        .atMost(Containers.PATIENCE)
        .untilAsserted(() ->
            shell
                .start(
                    "kubectl",
                    "label",
                    "--overwrite",
                    "namespace",
                    "default",
                    "pod-security.kubernetes.io/warn=restricted")
                .output());
  }

  @AfterAll
  static void stop() {
    containers.close();
  }

  private static Shell.Run helm(String release, String... options) throws Exception {
    List<Object> command =
        new ArrayList<>(
            List.of("helm", "upgrade", "--install", release, CHART, "--set", "image=tidelog"));
    command.addAll(List.of(options));
    return shell.start(command.toArray());
  }

  private static void install(String release, String... options) throws Exception {
    Shell.Run run = helm(release, options);
    run.output();
    assertThat(run.errors()).doesNotContain("PodSecurity", "unknown field");
  }

  private static void refuse(String message, String release, String... options) throws Exception {
    Shell.Run run = helm(release, options);
    assertThat(run.process().waitFor()).isEqualTo(1);
    assertThat(run.errors()).contains(message);
  }

  private static JsonNode get(String kind) throws Exception {
    return get(kind, "kafka");
  }

  private static JsonNode get(String kind, String name) throws Exception {
    return new ObjectMapper()
        .readTree(
            String.join("\n", shell.start("kubectl", "get", kind, name, "-o", "json").output()));
  }

  @Test
  void the_server_accepts_the_documented_values_and_a_cluster_only_grows() throws Exception {
    refuse("Any pod could read", "one");
    install("one", "--set", "allowInsecure=true");
    install("one", "--reset-values");
    String backup = Containers.RESOURCES.resolve("values-backup.yaml").toString();
    install("backup", "--values", backup, "--set", "allowInsecure=true");
    install("many", "--set", "replicaCount=3,allowInsecure=true");
    install("many", "--set", "replicaCount=4,allowInsecure=true");

    refuse("cannot go from 4 to 3", "many", "--set", "replicaCount=3");
    refuse("cannot go from 1 to 3", "one", "--set", "replicaCount=3");
    refuse("would admit anyone", "one", "--set", "external.addresses={a:9092}");
    Shell.Run privileged = shell.start("kubectl", "create", "deployment", "plain", "--image=none");
    privileged.output();
    assertThat(privileged.errors()).contains("PodSecurity");
  }

  @Test
  void the_values_for_the_platform_reach_the_pods_and_the_services() throws Exception {
    String values = Containers.RESOURCES.resolve("values-secure.yaml").toString();
    install("own", "--values", values, "--set", "external.type=LoadBalancer,userId=1001");
    install("auto", "--set", "userId=auto,allowInsecure=true");

    JsonNode pod = get("statefulset", "own").at("/spec/template");
    assertThat(pod.findValuesAsText("example.com/team")).containsExactly("orders");
    assertThat(pod.findValuesAsText("serviceAccountName")).containsExactly("kafka");
    assertThat(pod.findValuesAsText("runAsUser")).containsExactly("1001");
    assertThat(pod.findValue("env").findValuesAsText("name")).contains("TIDELOG_HEAP");
    assertThat(get("service", "own-0-external").findValuesAsText("example.com/internal"))
        .containsExactly("true");
    assertThat(settingsOf("own", "own-0")).contains("super.users=User:tidelog-node;User:admin");
    assertThat(get("statefulset", "auto").findValues("runAsUser")).isEmpty();
    refuse("expected a number above 0", "auto", "--set", "userId=0");
    refuse("needs usersSecret", "auto", "--set", "acls.enabled=true");
  }

  @Test
  void the_scheduler_places_three_pods_on_two_workers_beside_a_tainted_node() throws Exception {
    for (String name : List.of("tainted", "worker-1", "worker-2")) {
      create(
          """
          {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "%1$s", "labels": {"kubernetes.io/hostname": "%1$s"}},
           "status": {"allocatable": {"cpu": "8", "memory": "32Gi", "pods": "100"}}}
          """
              .formatted(name));
    }
    shell.start("kubectl", "taint", "node", "tainted", "control-plane:NoSchedule").output();
    install("spread", "--set", "replicaCount=3,allowInsecure=true");
    Shell.Run scheduler =
        shell.start(
            "kube-scheduler", "--kubeconfig=config", "--leader-elect=false", "--secure-port=0");
    ObjectNode pod = get("statefulset", "spread").withObject("/spec/template");
    pod.put("apiVersion", "v1")
        .put("kind", "Pod")
        .withArray("/spec/volumes")
        .addObject()
        .put("name", "data");

    List<String> nodes = new ArrayList<>();
    for (String name : List.of("spread-0", "spread-1", "spread-2")) {
      pod.withObject("/metadata").put("name", name);
      create(pod.toString());
      JsonNode decided =
          await()
              .atMost(Containers.PATIENCE)
              .until(() -> get("pod", name), stored -> stored.get("status").has("conditions"));
      nodes.add(decided.at("/spec/nodeName").asText());
    }
    scheduler.stop();

    assertThat(nodes).containsOnly("worker-1", "worker-2");
  }

  private static void create(String object) throws Exception {
    shell
        .start(
            "kubectl", "create", "-f", Files.writeString(directory.resolve("object.json"), object))
        .output();
  }

  @Test
  void three_secured_pods_keep_their_records_through_a_rolling_upgrade_and_stop_together()
      throws Exception {
    String values = Containers.RESOURCES.resolve("values-secure.yaml").toString();
    install("kafka", "--values", values);
    List<String> volumes =
        List.of(containers.volume("0"), containers.volume("1"), containers.volume("2"));
    List<String> ids = new ArrayList<>();
    for (int pod = 0; pod < 3; pod++) {
      ids.add(runPod(pod, volumes.get(pod)));
    }
    JsonNode container = get("statefulset").at("/spec/template/spec/containers/0");
    List<String> probe = words(container.at("/readinessProbe/exec/command"));
    for (String id : ids) {
      containers.awaitSuccess(id, probe);
    }

    install("kafka", "--values", values, "--set", "settings.num\\.partitions=7");
    for (int pod = 2; pod >= 0; pod--) {
      containers.engine(
          "exec", ids.get(pod), words(container.at("/lifecycle/preStop/exec/command")));
      containers.engine("stop", "--time", 120, ids.get(pod));
      // Podman's name server restarts when a container stops.
      containers.awaitSuccess(
          ids.get((pod + 1) % 3), List.of("getent", "hosts", "kafka-" + (pod + 1) % 3 + DOMAIN));
      containers.engine(
          "exec", ids.get((pod + 1) % 3), "sh", "-c", "echo " + pod + " | tidelog produce orders");
      containers.engine("rm", ids.get(pod));
      ids.set(pod, runPod(pod, volumes.get(pod)));
      containers.awaitSuccess(ids.get(pod), probe);
    }

    assertThat(
            containers.engine("exec", ids.get(0), "tidelog", "consume", "orders", "--exit-at-end"))
        .containsExactlyInAnyOrder("0", "1", "2");
    assertThat(containers.engine("exec", ids.get(2), "cat", "/mnt/shared/config/server.properties"))
        .contains("num.partitions=7");
    assertThat(
            containers
                .start(
                    "exec",
                    "--env",
                    "TIDELOG_COMMAND_CONFIG=/dev/null",
                    ids.get(0),
                    "tidelog",
                    "topics",
                    "list",
                    "--timeout",
                    5)
                .process()
                .waitFor())
        .isNotZero();
    assertThat(
            containers.engine(
                "exec",
                ids.get(0),
                "sh",
                "-c",
                """
                sed '/^sasl.jaas/{s/"tidelog-node"/"app"/;s/"two"/"one"/}' $TIDELOG_COMMAND_CONFIG >/tmp/app
                tidelog topics list --command-config /tmp/app
                """))
        .as("the topics of a user without ACLs")
        .noneMatch(line -> line.contains("orders"));

    containers.engine("stop", "--time", 120, ids.get(2));
    // The name server of a cluster in which all pods are terminating.
    String script =
        "getent() { [ $2 = kubernetes.default.svc.cluster.local. ]; }; "
            + container.at("/lifecycle/preStop/exec/command/2").asText();
    for (String id : ids.subList(0, 2)) {
      // Otherwise the hook would wait for safeStopSeconds.
      Shell.Run hook = containers.start("exec", id, "timeout", 120, "sh", "-c", script);
      assertThat(hook.process().waitFor()).isIn(0, 1);
      containers.engine("stop", "--time", 120, id);
      assertThat(containers.engine("inspect", "--format", "{{.State.ExitCode}}", id))
          .containsExactly("0");
    }
  }

  private static String settingsOf(String release, String pod) throws Exception {
    byte[] file = get("secret", release + "-settings").at("/data/" + pod).binaryValue();
    return new String(file, StandardCharsets.UTF_8);
  }

  private static List<String> words(JsonNode array) {
    return array.valueStream().map(JsonNode::asText).toList();
  }

  /** Does what a kubelet would do with the parts of the pod that the chart uses. */
  private static String runPod(int index, String volume) throws Exception {
    String name = "kafka-" + index;
    JsonNode pod = get("statefulset").at("/spec/template/spec");
    JsonNode container = pod.at("/containers/0");
    Path settings =
        Files.writeString(
            Files.createTempDirectory(directory, name).resolve(name), settingsOf("kafka", name));
    List<String> options =
        new ArrayList<>(
            List.of(
                "--read-only",
                "--cap-drop=ALL",
                "--memory=1g",
                "--user",
                pod.at("/securityContext/runAsUser").asText()));
    for (JsonNode variable : container.get("env")) {
      String key = variable.at("/valueFrom/secretKeyRef/key").asText();
      String value =
          variable.has("value")
              ? variable.get("value").asText().replace("$(POD_NAME)", name)
              : key.isEmpty() ? name : USERS.get(key);
      options.add("--env=" + variable.get("name").asText() + "=" + value);
    }
    for (JsonNode mount : container.get("volumeMounts")) {
      String path = mount.get("mountPath").asText();
      switch (mount.get("name").asText()) {
        case "data" -> options.add("--volume=" + volume + ":" + path);
        case "tmp" -> options.add("--tmpfs=" + path + ":mode=1777");
        case "settings" -> options.add("--volume=" + settings + ":" + path + ":ro");
        default -> {
          for (JsonNode item : pod.get("volumes").findValue("items")) {
            options.add(
                "--volume=%s:%s/%s:ro"
                    .formatted(
                        directory.resolve(item.get("key").asText()),
                        path,
                        item.get("path").asText()));
          }
        }
      }
    }
    return containers.run(name + DOMAIN, options);
  }
}
