package io.tidelog.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.BrokerStartException;
import io.tidelog.broker.StartupError;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.apache.kafka.common.message.ApiMessageType.ListenerType;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.requests.ResponseHeader;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** No release of Kafka has these levels yet, so node 1 is a fake. Node 2 is a voter, node 3 not. */
class UnsupportedFeatureTest {
  @TempDir Path root;

  @ParameterizedTest
  @CsvSource({
    "3, share.version, 3, share.version at level 3",
    "3, metadata.version, 999, metadata.version at level 999",
    "2, transaction.version, 99, transaction.version at level 99",
    "3, future.version, 1, future.version at level 1"
  })
  void startup_stops_with_one_sentence_and_nothing_is_written(
      int id, String feature, short level, String advice) throws Exception {
    TestCluster cluster = new TestCluster(root, 2, Map.of());
    int port = Utils.getPort(cluster.controllerAddress(1));
    try (ServerSocket listener = new ServerSocket(port, 1, InetAddress.getByName("127.0.0.1"))) {
      FutureTask<Void> controller = new FutureTask<>(() -> serve(listener, feature, level));
      new Thread(controller).start();

      BrokerStartException rejection =
          catchThrowableOfType(
              BrokerStartException.class,
              () -> Broker.start(BrokerSettings.of(cluster.settingsOf(id))).close());

      assertThat(rejection.error()).isEqualTo(StartupError.UNSUPPORTED_FEATURE);
      assertThat(rejection.getMessage()).contains(advice).doesNotContain(". ", "\n");
      controller.get();
    }
    assertThat(root).isEmptyDirectory();
  }

  /** Serves one connection until the node closes it. */
  private static Void serve(ServerSocket listener, String feature, short level) throws IOException {
    ApiVersionsResponseData versions =
        new ApiVersionsResponseData()
            .setApiKeys(ApiVersionsResponse.filterApis(ListenerType.CONTROLLER, false, false))
            .setFinalizedFeaturesEpoch(1);
    versions
        .finalizedFeatures()
        .add(
            new ApiVersionsResponseData.FinalizedFeatureKey()
                .setName(feature)
                .setMinVersionLevel(level)
                .setMaxVersionLevel(level));
    try (Socket socket = listener.accept()) {
      socket.setTcpNoDelay(true);
      DataInputStream in = new DataInputStream(socket.getInputStream());
      DataOutputStream out = new DataOutputStream(socket.getOutputStream());
      while (true) {
        RequestHeader request = RequestHeader.parse(ByteBuffer.wrap(in.readNBytes(in.readInt())));
        ResponseHeader header = request.toResponseHeader();
        ByteBuffer response =
            RequestUtils.serialize(
                header.data(),
                header.headerVersion(),
                request.apiKey() == ApiKeys.API_VERSIONS
                    ? versions
                    : new FetchResponseData().setErrorCode(Errors.INVALID_REQUEST.code()),
                request.apiVersion());
        out.writeInt(response.remaining());
        out.write(Utils.toArray(response));
      }
    } catch (EOFException closed) {
      return null;
    }
  }
}
