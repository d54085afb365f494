package io.tidelog.cluster.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.broker.BrokerStartException;
import io.tidelog.cluster.TestCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ForgottenAuthorizerTest {
  private static final String REFUSAL = "1 ACL(s), but authorizer.class.name is not set";

  @Test
  void neither_a_broker_nor_a_controller_runs_without_the_clusters_acls(@TempDir Path root)
      throws Exception {
    try (TestCluster cluster = new TestCluster(root, 1, Map.of())) {
      Map<String, String> secured = Quorums.dedicated(cluster, 1);
      secured.put(
          "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
      secured.put("super.users", "User:ANONYMOUS");
      cluster.start(1, secured);
      try (Admin admin = Quorums.toControllers(cluster.controllerAddress(1))) {
        AclBinding acl =
            new AclBinding(
                new ResourcePattern(ResourceType.TOPIC, "payroll", PatternType.LITERAL),
                new AccessControlEntry("User:a", "*", AclOperation.READ, AclPermissionType.ALLOW));
        admin.createAcls(List.of(acl)).all().get();
      }

      assertThatThrownBy(() -> cluster.start(2))
          .isInstanceOf(BrokerStartException.class)
          .hasMessageContaining(REFUSAL);
      Map<String, String> consenting = cluster.settingsOf(2);
      consenting.put("tidelog.allow.insecure", "true");
      cluster.start(2, consenting);
      cluster.stop(2);
      cluster.stop(1);

      assertThat(
              cluster.start(1, Quorums.dedicated(cluster, 1)).failure().get(60, TimeUnit.SECONDS))
          .contains(REFUSAL);
    }
  }
}
