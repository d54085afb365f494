package io.tidelog.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.it.Prerequisite;
import io.tidelog.it.cluster.NetworkFaults.Fault;
import io.tidelog.testkit.ChildJvm;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Network faults between real processes; {@link NetworkFaults} has the steps. After each fault, no
 * acknowledged record is lost, no consumer has seen a truncated one, and the replicas are equal.
 */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("cluster")
@Tag("long")
class NetworkFaultsIT {
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path root;

  @Test
  void an_isolated_leader_commits_nothing_and_truncates_its_log_when_it_returns() throws Exception {
    run(Fault.ISOLATED_LEADER);
  }

  @Test
  void a_host_that_is_silent_within_its_session_loses_no_record_of_acks_1() throws Exception {
    run(Fault.SILENT_HOST);
  }

  @Test
  void a_producer_finds_the_new_leader_after_a_host_is_lost() throws Exception {
    run(Fault.LOST_HOST);
  }

  @Test
  void a_minority_with_the_active_controller_cannot_shrink_the_isr_to_itself() throws Exception {
    run(Fault.MINORITY);
  }

  @Test
  void the_cluster_commits_nothing_without_a_majority_and_recovers_by_itself() throws Exception {
    run(Fault.NO_MAJORITY);
  }

  @Test
  void the_loss_of_the_link_to_the_active_controller_deposes_a_leader() throws Exception {
    run(Fault.ONE_LINK);
  }

  @Test
  void a_leader_that_can_only_send_or_only_receive_is_replaced() throws Exception {
    run(Fault.ONE_WAY_PACKETS);
  }

  @Test
  void a_leader_behind_a_one_way_firewall_acknowledges_nothing_alone() throws Exception {
    run(Fault.ONE_WAY_CONNECTIONS);
  }

  @Test
  void a_slow_follower_leaves_the_isr_and_joins_it_again() throws Exception {
    run(Fault.SLOW_FOLLOWER);
  }

  @Test
  void health_accounts_for_the_clients_of_a_node_that_is_cut_off() throws Exception {
    run(Fault.CUT_OFF_BOOTSTRAP);
  }

  private void run(Fault fault) throws Exception {
    Prerequisite.NETWORK_NAMESPACES.require();
    List<String> java =
        ChildJvm.command(
            "-Xmx256m",
            "-Dorg.slf4j.simpleLogger.showDateTime=true",
            NetworkFaults.class.getName(),
            Network.namespace(),
            root.toString(),
            fault.name());
    Path report = root.resolve("report.txt");
    ProcessBuilder builder =
        new ProcessBuilder(Prerequisite.inOwnNetwork(java.toArray(String[]::new)))
            .redirectOutput(report.toFile())
            .redirectError(root.resolve("clients.log").toFile());
    // A killed JVM would leave a file in /tmp, named after a process id that is not unique there.
    builder.environment().merge("JAVA_TOOL_OPTIONS", "-XX:-UsePerfData", (a, b) -> a + " " + b);
    Process process = builder.start();
    try {
      int status = process.waitFor();
      assertThat(status).as("%s%nThe logs are in %s", Files.readString(report), root).isZero();
      System.out.print(Files.readString(report));
    } finally {
      process.destroyForcibly();
    }
  }
}
