package io.tidelog.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.Proxy;
import java.net.URI;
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
}
