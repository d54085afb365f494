package io.tidelog.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.replica.Topic;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.requests.FetchMetadata;
import org.apache.kafka.common.requests.InitProducerIdResponse;
import org.apache.kafka.common.requests.ProduceResponse;
import org.junit.jupiter.api.Test;

/** Four event loops use the state that they share, all at once. Pipelining keeps them busy. */
class FourLoopsTest extends WithBroker {
  private static final int CLIENTS = 4;
  private static final int PIPELINED = 50;
  private static final int ROUNDS = 200;

  private interface Client {
    void run(int number, DataClient connection) throws IOException;
  }

  @Override
  int loops() {
    return 4;
  }

  @Test
  void each_batch_of_a_shared_partition_gets_an_offset_of_its_own() throws Exception {
    Topic topic = broker.create("shared");
    Set<Long> offsets = ConcurrentHashMap.newKeySet();

    onAllLoops((number, connection) -> {
      for (int round = 0; round < ROUNDS; round++) {
        for (int i = 0; i < PIPELINED; i++) {
          var batch = Batches.idempotent(number, 0, round * PIPELINED + i, "x");
          connection.wire().send(connection.produceRequest(topic, 0, batch));
        }
        for (int i = 0; i < PIPELINED; i++) {
          var response =
              ((ProduceResponse) connection.wire().receive())
                  .data()
                  .responses()
                  .iterator()
                  .next()
                  .partitionResponses()
                  .get(0);
          assertThat(response.errorCode()).isZero();
          offsets.add(response.baseOffset());
        }
      }
    });

    assertThat(offsets.size()).isEqualTo(CLIENTS * ROUNDS * PIPELINED);
    assertThat(broker.log(topic, 0).view().end()).isEqualTo(offsets.size());
  }

  @Test
  void no_producer_id_is_given_twice() throws Exception {
    Set<Long> ids = ConcurrentHashMap.newKeySet();

    onAllLoops((number, connection) -> {
      for (int round = 0; round < ROUNDS; round++) {
        for (int i = 0; i < PIPELINED; i++) {
          connection
              .wire()
              .send(
                  new InitProducerIdRequestData()
                      .setTransactionalId(null)
                      .setTransactionTimeoutMs(60_000),
                  4);
        }
        for (int i = 0; i < PIPELINED; i++) {
          ids.add(((InitProducerIdResponse) connection.wire().receive()).data().producerId());
        }
      }
    });

    assertThat(ids.size()).isEqualTo(CLIENTS * ROUNDS * PIPELINED);
  }

  @Test
  void no_fetch_session_is_lost_or_left_behind() throws Exception {
    Topic topic = broker.create("shared");

    onAllLoops((number, connection) -> {
      SessionClient fetches = new SessionClient(connection.wire());
      int[] sessions = new int[PIPELINED];
      for (int round = 0; round < ROUNDS; round++) {
        for (int epoch : new int[] {FetchMetadata.INITIAL_EPOCH, 1, FetchMetadata.FINAL_EPOCH}) {
          for (int session : sessions) {
            fetches.session(session, epoch).name(topic, 0, 0).send();
          }
          for (int i = 0; i < PIPELINED; i++) {
            FetchResponseData response = fetches.receive();
            assertThat(response.errorCode()).isZero();
            sessions[i] = response.sessionId();
          }
        }
      }
    });

    assertThat(broker.topics().limits().fetchSessions().used()).isZero();
  }

  private void onAllLoops(Client work) throws Exception {
    ExecutorService threads = Executors.newFixedThreadPool(CLIENTS);
    try {
      List<Future<?>> clients = new ArrayList<>();
      for (int i = 0; i < CLIENTS; i++) {
        int number = i;
        clients.add(
            threads.submit(() -> {
              try (DataClient connection = broker.dataClient()) {
                work.run(number, connection);
              }
              return null;
            }));
      }
      for (Future<?> running : clients) {
        running.get();
      }
    } finally {
      threads.shutdownNow();
    }
  }
}
