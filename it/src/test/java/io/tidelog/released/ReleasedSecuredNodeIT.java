package io.tidelog.released;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A secured node of the release is served whole, and scripts that talk to it keep working. */
class ReleasedSecuredNodeIT {
  @TempDir Path directory;

  static List<Release> releases() {
    return Release.E6884C6C.andLatest();
  }

  @ParameterizedTest
  @MethodSource("releases")
  void records_users_acls_quotas_and_the_token_are_kept_and_enforced(Release release)
      throws Exception {
    try (Node node = SecuredNode.start(release.extract("secured.zip", directory))) {
      assertThat(ClientView.data(node.client())).isEqualTo(release.lines("secured-served.txt"));
      assertThat(ClientView.security(node.client()))
          .isEqualTo(release.lines("secured-security.txt"));

      String[] token =
          release.lines("secured-security.txt").stream()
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
    Path data = Release.BF7BE024.extract("secured.zip", directory);
    try (Node node = SecuredNode.start(data)) {
      SecuredNode.exercise(node, data, Facts.kept());
    }
  }

  private static Set<String> topics(Map<String, Object> client) throws Exception {
    try (Admin admin = Admin.create(client)) {
      return admin.listTopics().names().get();
    }
  }
}
