package io.tidelog.cluster.controller;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.cluster.TestCluster;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.config.ConfigResource;
import org.assertj.core.api.AbstractThrowableAssert;
import org.awaitility.Awaitility;

/** What the tests of controllers share. */
public final class Quorums {
  /** Longer than any test, so that only earlier evidence can explain a failover. */
  static final String NEVER_MS = "600000";

  private Quorums() {}

  /** The settings of a voter without the broker role. */
  static Map<String, String> dedicated(TestCluster cluster, int id) {
    Map<String, String> settings = cluster.settingsOf(id);
    settings.put("process.roles", "controller");
    settings.put("listeners", "CONTROLLER://" + cluster.controllerAddress(id));
    return settings;
  }

  static Admin toControllers(String addresses) {
    return Admin.create(Map.of("bootstrap.controllers", addresses));
  }

  static KafkaFuture<Void> set(Admin admin, ConfigResource resource, String name, String value) {
    AlterConfigOp step = new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET);
    return admin.incrementalAlterConfigs(Map.of(resource, List.of(step))).all();
  }

  static String get(Admin admin, ConfigResource resource, String name) throws Exception {
    return admin.describeConfigs(List.of(resource)).all().get().get(resource).get(name).value();
  }

  static AbstractThrowableAssert<?, ?> failureOf(Future<?> result) {
    return assertThatThrownBy(result::get).cause();
  }

  public static void await(String claim, Callable<Boolean> condition) {
    Awaitility.await(claim)
        .atMost(90, TimeUnit.SECONDS)
        .pollDelay(0, TimeUnit.MILLISECONDS)
        .pollInterval(50, TimeUnit.MILLISECONDS)
        .pollInSameThread()
        .dontCatchUncaughtExceptions()
        .until(condition);
  }
}
