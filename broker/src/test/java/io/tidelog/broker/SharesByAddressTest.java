package io.tidelog.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.JoinGroupResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SharesByAddressTest {
  @Test
  void without_a_login_the_connections_of_one_address_have_one_share(@TempDir Path directory)
      throws IOException {
    Map<String, String> settings =
        Map.of(
            "listeners", "PLAINTEXT://127.0.0.1:0",
            "log.dirs", directory.toString(),
            "offsets.topic.num.partitions", "1",
            "tidelog.max.group.member.bytes", "1000000");
    try (TestBroker broker = TestBroker.start(BrokerSettings.of(settings))) {
      int port = broker.broker().port();
      Errors first = join(port, "127.0.0.1");
      while (first == Errors.COORDINATOR_LOAD_IN_PROGRESS) {
        first = join(port, "127.0.0.1");
      }
      assertThat(first).isEqualTo(Errors.MEMBER_ID_REQUIRED);

      // A member counts about 26,000 bytes, and a share of the reserve is 31,250.
      assertThat(1 + members(port, "127.0.0.1")).isEqualTo(38);
      assertThat(members(port, "127.0.0.2")).isOne();
      assertThat(members(port, "127.0.0.1")).isZero();
    }
  }

  /** How many members the broker accepts from this address. */
  private static int members(int port, String source) throws IOException {
    for (int count = 0; count < 100; count++) {
      Errors error = join(port, source);
      if (error != Errors.MEMBER_ID_REQUIRED) {
        assertThat(error).isEqualTo(Errors.GROUP_MAX_SIZE_REACHED);
        return count;
      }
    }
    throw new AssertionError("Nothing was rejected");
  }

  private static Errors join(int port, String source) throws IOException {
    JoinGroupRequestData join =
        new JoinGroupRequestData()
            .setGroupId("g")
            .setProtocolType("other")
            .setSessionTimeoutMs(600_000)
            .setRebalanceTimeoutMs(600_000);
    join.protocols().add(new JoinGroupRequestProtocol().setName("p").setMetadata(new byte[25_000]));
    RequestHeader header = new RequestHeader(ApiKeys.JOIN_GROUP, (short) 5, "test", 1);
    ByteBuffer frame =
        RequestUtils.serialize(header.data(), header.headerVersion(), join, header.apiVersion());
    try (Socket socket =
        new Socket(InetAddress.getByName("127.0.0.1"), port, InetAddress.getByName(source), 0)) {
      ByteBuffer whole = ByteBuffer.allocate(Integer.BYTES + frame.remaining());
      socket.getOutputStream().write(whole.putInt(frame.remaining()).put(frame).array());
      DataInputStream in = new DataInputStream(socket.getInputStream());
      ByteBuffer response = ByteBuffer.wrap(in.readNBytes(in.readInt()));
      return ((JoinGroupResponse) AbstractResponse.parseResponse(response, header)).error();
    } catch (BindException e) {
      return abort("This machine does not have the address " + source);
    }
  }
}
