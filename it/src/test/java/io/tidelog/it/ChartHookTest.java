package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The chart's preStop hook while another pod is down. Scripts stand in for the programs of the
 * image, for the name server and for the clock.
 */
class ChartHookTest {
  private static final int SAFE_STOP_SECONDS = 120;
  private static final String KUBERNETES = "kubernetes.default.svc.cluster.local.";
  private static final String READY = "kafka-ready.default.svc.cluster.local.";

  @TempDir Path directory;
  private Shell shell;
  private List<String> chart;

  @BeforeEach
  void renderChart() throws Exception {
    Prerequisite.HELM.require();
    shell = new Shell(directory).set("HOME", directory).set("POD_NAME", "kafka-2");
    chart =
        shell
            .start(
                "helm",
                "template",
                "kafka",
                PackageTree.PROJECT.resolve("dist/helm"),
                "--set",
                "image=x,replicaCount=3,allowInsecure=true,safeStopSeconds=" + SAFE_STOP_SECONDS)
            .output();
    shell.set("PATH", directory + ":" + System.getenv("PATH"));
    Files.writeString(directory.resolve("clock"), "0\n");
    program("date", "cat clock");
    program("sleep", "echo $(($(cat clock) + $1)) >clock");
    program("tidelog-ready", "true");
  }

  @AfterEach
  void close() {
    if (shell != null) {
      shell.close();
    }
  }

  @Test
  void a_pod_waits_until_the_other_is_back() throws Exception {
    assertThat(secondsOfHook(KUBERNETES + " " + READY, 90)).isBetween(90, 95);
  }

  @Test
  void a_pod_waits_about_30_seconds_without_a_name_server() throws Exception {
    assertThat(secondsOfHook("", 1000)).isBetween(30, 45);
  }

  @Test
  void a_pod_does_not_wait_if_can_stop_reports_wrong_usage() throws Exception {
    program("getent", "true");
    program("tidelog", "exit 2");

    assertThat(secondsOfHook()).isZero();
  }

  @Test
  void the_wait_ends_after_safe_stop_seconds() throws Exception {
    assertThat(secondsOfHook(KUBERNETES + " " + READY, 1000))
        .isBetween(SAFE_STOP_SECONDS, SAFE_STOP_SECONDS + 5);
  }

  @Test
  void pods_that_all_terminate_do_not_wait_for_each_other() throws Exception {
    assertThat(chart).contains("  name: kafka-ready");
    assertThat(secondsOfHook(KUBERNETES, 1000)).isLessThan(5);
  }

  /** The API server rejects an upgrade that changes one of them. */
  @Test
  void the_immutable_fields_are_those_of_the_released_charts() {
    assertThat(chart).contains("  podManagementPolicy: Parallel", "  serviceName: kafka-nodes");
  }

  private int secondsOfHook(String resolvedNames, int backAfterSeconds) throws Exception {
    // A wildcard in a search domain resolves every name without a final dot.
    program(
        "getent", "case $2 in *.) echo '%s' | grep -qwF \"$2\";; esac".formatted(resolvedNames));
    // Without names, can-stop reaches no broker, and so sees no stopped one.
    program(
        "tidelog",
        """
        [ $(cat clock) -lt %d ] || exit 0
        case "$*" in *--no-wait-for-stopped*) getent hosts %s && exit 1;; esac
        sleep $(echo "$*" | sed 's/.*--wait //')
        exit 1\
        """
            .formatted(backAfterSeconds, KUBERNETES));
    return secondsOfHook();
  }

  private int secondsOfHook() throws Exception {
    String line = chart.stream().filter(each -> each.contains("can-stop")).findAny().orElseThrow();
    String hook = line.substring(line.indexOf('\'') + 1, line.lastIndexOf('\''));

    Shell.Run run = shell.start("sh", "-c", hook);

    assertThat(run.process().waitFor()).isIn(0, 1);
    assertThat(run.errors()).isEmpty();
    return Integer.parseInt(Files.readString(directory.resolve("clock")).trim());
  }

  private void program(String name, String script) throws IOException {
    Files.setPosixFilePermissions(
        Files.writeString(directory.resolve(name), "#!/bin/sh\n" + script + "\n"),
        PosixFilePermissions.fromString("rwx------"));
  }
}
