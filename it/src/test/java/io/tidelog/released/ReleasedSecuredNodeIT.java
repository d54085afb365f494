package io.tidelog.released;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A secured node of the release is served whole, and scripts that talk to it keep working. */
class ReleasedSecuredNodeIT {
  private static final Release RELEASE = Release.E6884C6C;

  @TempDir Path directory;

  @Test
  void records_users_acls_quotas_and_the_token_are_kept_and_enforced() throws Exception {
    try (Node node = SecuredNode.start(RELEASE.extract("secured.zip", directory))) {
      assertThat(ClientView.data(node.client())).isEqualTo(RELEASE.lines("secured-served.txt"));
      assertThat(ClientView.security(node.client()))
          .isEqualTo(RELEASE.lines("secured-security.txt"));

      String[] token =
          RELEASE.lines("secured-security.txt").stream()
              .filter(line -> line.startsWith("token "))
              .findFirst()
              .orElseThrow()
              .split(" ", -1);
      assertThat(topics(SecuredNode.client(node, "alice", "alice-secret", false)))
          .containsOnly("orders");
      assertThat(topics(SecuredNode.client(node, token[1], token[2], true))).containsOnly("orders");
      assertThat(topics(SecuredNode.client(node, "bob", "bob-secret", false))).isEmpty();
      assertThatThrownBy(() -> topics(SecuredNode.client(node, "bob", "alice-secret", false)))
          .hasCauseInstanceOf(SaslAuthenticationException.class);
    }
  }

  @Test
  void output_fields_console_routes_and_metrics_stay() throws Exception {
    Path data = RELEASE.extract("secured.zip", directory);
    try (Node node = SecuredNode.start(data)) {
      SecuredNode.exercise(node, data, Facts.keptSince(RELEASE));
    }
  }

  private static Set<String> topics(Map<String, Object> client) throws Exception {
    try (Admin admin = Admin.create(client)) {
      return admin.listTopics().names().get();
    }
  }
}
