package io.tidelog.cli.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.health.Facts;
import io.tidelog.lag.GroupAges;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class BrokerCallsTest {
  @Test
  void a_coordinator_that_is_not_ready_differs_from_a_broker_that_denies_the_call() {
    var response = GroupAges.CALL.response(1, new GroupAges.Result(List.of(), List.of()));
    var result = response.results().get(0).setConfigs(List.of());
    result.setErrorCode(Errors.CLUSTER_AUTHORIZATION_FAILED.code());
    assertThat(BrokerCalls.resultOf(GroupAges.CALL, response)).isEmpty();
    result.setErrorCode(Errors.COORDINATOR_NOT_AVAILABLE.code());
    assertThatThrownBy(() -> BrokerCalls.resultOf(GroupAges.CALL, response))
        .isInstanceOf(RetriableException.class);
  }

  @Test
  void a_broker_that_hangs_is_awaited_only_once(@TempDir Path data) throws Exception {
    GroupAges.Query query = new GroupAges.Query(List.of("g"));
    try (Broker bootstrap = Broker.start(BrokerSettings.embedded(data));
        ServerSocket hanging = new ServerSocket(0, 10, InetAddress.getByName("127.0.0.1"))) {
      int port = hanging.getLocalPort();
      BrokerOptions options =
          CommandLine.populateCommand(
              new BrokerOptions(), "-b", "127.0.0.1:" + bootstrap.port(), "--timeout", "3");
      try (BrokerCalls calls =
          new BrokerCalls(options, List.of(new Facts.Broker(1, "127.0.0.1", port, null, false)))) {
        assertThat(calls.ask(GroupAges.CALL, query, results -> false).silent()).containsExactly(1);
        var again =
            calls.ask(
                GroupAges.CALL,
                query,
                results -> {
                  throw new AssertionError("A response is awaited");
                });
        assertThat(again.lacking()).containsExactly(1);
      }
    }
  }
}
