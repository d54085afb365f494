package io.tidelog.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidelog.testkit.Loopback;
import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.Map;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SharesByAddressTest {
  @Test
  void without_a_login_the_connections_of_one_address_have_one_share(@TempDir Path directory)
      throws IOException {
    assumeTrue(Loopback.hasAllAddresses(), Loopback.MISSING);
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
    InetAddress host = InetAddress.getByName("127.0.0.1");
    try (RawClient client =
        RawClient.over(new Socket(host, port, InetAddress.getByName(source), 0)).as("test")) {
      return client.errorOf(join, 5);
    } catch (BindException e) {
      return abort("This machine does not have the address " + source);
    }
  }
}
