package io.tidelog.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.network.RequestConvertToJson;

/** A connection that has logged in with SASL PLAIN, and sends any request at any version. */
final class UserConnection implements Closeable {
  static final String PASSWORD = "password";
  private static final int TIMEOUT_MS = 60_000;

  private final Socket socket;
  private final DataInputStream in;

  UserConnection(int port, String user) throws IOException {
    socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setSoTimeout(TIMEOUT_MS);
    socket.setTcpNoDelay(true);
    in = new DataInputStream(socket.getInputStream());
    byte[] login = String.join("\0", "", user, PASSWORD).getBytes(UTF_8);
    for (ApiMessage step :
        List.of(
            new SaslHandshakeRequestData().setMechanism("PLAIN"),
            new SaslAuthenticateRequestData().setAuthBytes(login))) {
      assertThat(call(step, step.highestSupportedVersion()).get("errorCode").asInt())
          .as("login of " + user)
          .isZero();
    }
  }

  /** The fields of the response. */
  JsonNode call(ApiMessage request, short version) throws IOException {
    RequestHeader header = new RequestHeader(ApiKeys.forId(request.apiKey()), version, "test", 1);
    ByteBuffer bytes =
        RequestUtils.serialize(header.data(), header.headerVersion(), request, version);
    socket
        .getOutputStream()
        .write(
            ByteBuffer.allocate(Integer.BYTES + bytes.remaining())
                .putInt(bytes.remaining())
                .put(bytes)
                .array());
    ByteBuffer response = ByteBuffer.wrap(in.readNBytes(in.readInt()));
    return RequestConvertToJson.response(AbstractResponse.parseResponse(response, header), version);
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
