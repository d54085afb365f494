package io.tidelog.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.protocol.Request;
import io.tidelog.protocol.Responder;
import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.FetchRequest;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which loop gets a new connection. */
class LoopChoiceTest {
  private static final int LOOPS = 8;

  private final List<RawClient> clients = new ArrayList<>();
  private TestServer server;

  @BeforeEach
  void start() throws IOException {
    server =
        TestServer.start(
            Map.of(
                ApiKeys.METADATA,
                LoopChoiceTest::nameLoop,
                ApiKeys.FETCH,
                (request, responder) -> responder.complete(new FetchResponseData())),
            settings -> settings.withLoops(LOOPS));
    server.stopClock();
  }

  @AfterEach
  void stop() throws IOException {
    for (RawClient client : clients) {
      client.close();
    }
    server.close();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void clients_that_start_in_turn_get_a_loop_each(int quietConnections) throws IOException {
    List<String> loops = new ArrayList<>();
    for (int client = 0; client < LOOPS; client++) {
      for (int i = 0; i < quietConnections; i++) {
        loopOf(connect());
      }
      loops.add(fetchOn(connect()));
    }

    assertThat(loops).doesNotHaveDuplicates();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5})
  void clients_that_start_together_get_a_loop_each(int seed) throws IOException {
    // Each takes three steps: it connects; it asks for metadata and connects again; it fetches.
    List<Integer> steps = new ArrayList<>();
    for (int step = 0; step < 3 * LOOPS; step++) {
      steps.add(step % LOOPS);
    }
    Collections.shuffle(steps, new Random(seed));
    RawClient[] bootstrap = new RawClient[LOOPS];
    RawClient[] forRecords = new RawClient[LOOPS];
    List<String> loops = new ArrayList<>();
    for (int client : steps) {
      if (bootstrap[client] == null) {
        bootstrap[client] = connect();
      } else if (forRecords[client] == null) {
        loopOf(bootstrap[client]);
        forRecords[client] = connect();
      } else {
        loops.add(fetchOn(forRecords[client]));
      }
    }

    assertThat(loops).hasSize(LOOPS).doesNotHaveDuplicates();
  }

  @Test
  void a_connection_that_has_gone_quiet_makes_way() throws IOException {
    for (int i = 0; i < LOOPS; i++) {
      fetchOn(connect());
    }
    RawClient quiet = clients.get(5);
    server.advanceMs(TimeUnit.NANOSECONDS.toMillis(LoopLoad.BUSY_NANOS));
    for (RawClient client : clients) {
      if (!client.equals(quiet)) {
        fetchOn(client);
      }
    }

    assertThat(fetchOn(connect())).isEqualTo(loopOf(quiet));
  }

  @Test
  void quiet_connections_do_not_pile_up_on_the_one_loop_without_a_busy_one() throws IOException {
    for (int i = 1; i < LOOPS; i++) {
      fetchOn(connect());
    }
    List<String> loops = new ArrayList<>();
    for (int i = 0; i < 3 * LOOPS; i++) {
      loops.add(loopOf(connect()));
    }

    assertThat(loops.stream().distinct()).hasSize(LOOPS);
  }

  @Test
  void a_new_size_applies_to_new_connections_and_disconnects_nobody() throws IOException {
    server.server().resize(LOOPS + 2);
    List<String> before = new ArrayList<>();
    for (int i = 0; i < LOOPS + 2; i++) {
      before.add(fetchOn(connect()));
    }
    assertThat(before).doesNotHaveDuplicates();

    server.server().resize(2);

    for (int i = 0; i < before.size(); i++) {
      assertThat(loopOf(clients.get(i))).isEqualTo(before.get(i));
    }
    for (int i = 0; i < LOOPS; i++) {
      assertThat(fetchOn(connect())).isIn("tidelog-loop-0", "tidelog-loop-1");
    }
  }

  private RawClient connect() throws IOException {
    clients.add(server.connect());
    return clients.get(clients.size() - 1);
  }

  /** Returns the connection's loop. */
  private static String fetchOn(RawClient client) throws IOException {
    client.call(new FetchRequest(new FetchRequestData(), (short) 12));
    return loopOf(client);
  }

  private static String loopOf(RawClient client) throws IOException {
    return TestServer.echoed(client.call(TestServer.ask("loop")));
  }

  private static void nameLoop(Request request, Responder responder) {
    responder.complete(new MetadataResponseData().setClusterId(request.loop().toString()));
  }
}
