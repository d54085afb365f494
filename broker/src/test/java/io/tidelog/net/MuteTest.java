package io.tidelog.net;

import static io.tidelog.net.TestServer.ask;
import static io.tidelog.net.TestServer.echoed;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.protocol.Request;
import io.tidelog.protocol.Responder;
import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MuteTest {
  private static final long HOUR_MS = 3_600_000;

  private final List<String> started = new CopyOnWriteArrayList<>();

  @ParameterizedTest
  @ValueSource(strings = {"on the loop", "on another thread"})
  void a_muted_connection_gets_its_response_and_starts_nothing_until_the_time_is_over(String where)
      throws IOException {
    try (TestServer server = TestServer.start(Map.of(ApiKeys.METADATA, this::handle));
        RawClient client = server.connect()) {
      client.send(ask(where));
      client.send(ask("next"));
      assertThat(echoed(client.receive())).isEqualTo(where);

      server.advanceMs(HOUR_MS / 2); // Longer than the idle limit and than the second mute.
      server.goRound(3);
      assertThat(started).containsExactly(where);

      server.advanceMs(HOUR_MS / 2);
      server.goRound(1);
      assertThat(echoed(client.receive())).isEqualTo("next");
    }
  }

  private void handle(Request request, Responder responder) {
    String name = TestServer.echoOf(request).clusterId();
    started.add(name);
    Runnable throttle =
        () -> {
          responder.mute(HOUR_MS);
          responder.mute(1);
          TestServer.echo(request, responder);
        };
    switch (name) {
      case "on the loop" -> throttle.run();
      case "on another thread" -> new Thread(throttle).start();
      default -> TestServer.echo(request, responder);
    }
  }
}
