package io.tidelog.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.Proxy;
import java.net.URI;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class ConsoleTest {
  private static String get(String url) throws IOException {
    try (InputStream in = URI.create(url).toURL().openConnection(Proxy.NO_PROXY).getInputStream()) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  @Test
  void the_console_starts_on_demand_and_keeps_its_url_across_a_crash() throws IOException {
    try (EmbeddedTidelog broker = EmbeddedTidelog.start()) {
      String url = broker.consoleUrl();
      assertThat(get(url + "/static/lib/preact.js")).contains("export");

      broker.crash();
      assertThatThrownBy(() -> get(url)).isInstanceOf(ConnectException.class);
      broker.restart();

      assertThat(get(url + "/api/session")).contains(broker.clusterId());
      assertThat(broker.consoleUrl()).isEqualTo(url);
    }
  }

  @Test
  void an_invalid_address_fails_the_start() {
    EmbeddedTidelog.Builder builder =
        EmbeddedTidelog.builder().setting("tidelog.console.address", "9080");

    assertThatIllegalArgumentException()
        .isThrownBy(builder::start)
        .withMessageContaining("expected HOST:PORT");
  }

  @Test
  void the_registry_of_a_cluster_starts_on_demand_and_keeps_its_url_and_its_schemas_across_a_crash()
      throws IOException {
    try (EmbeddedTidelog cluster = EmbeddedTidelog.builder().nodes(3).start()) {
      String url = cluster.node(2).schemaRegistryUrl();
      URLConnection post =
          URI.create(url + "/subjects/s/versions").toURL().openConnection(Proxy.NO_PROXY);
      post.setDoOutput(true);
      post.setRequestProperty("Content-Type", "application/vnd.schemaregistry.v1+json");
      post.getOutputStream().write("{\"schema\":\"\\\"int\\\"\"}".getBytes(StandardCharsets.UTF_8));
      post.getInputStream().close();
      assertThat(get(cluster.schemaRegistryUrl() + "/subjects")).isEqualTo("[\"s\"]");

      cluster.node(2).crash();
      cluster.node(2).restart();

      assertThat(get(url + "/schemas/ids/1/schema")).isEqualTo("\"int\"");
    }
  }
}
