package io.tidelog.cluster.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.Parts;
import io.tidelog.cluster.controller.FailureDetector.Port;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.List;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.metadata.BrokerRegistration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The listener accepts nothing, like that of a paused broker. */
class PortProbeTest {
  private final Parts parts = new Parts();
  private final PortProbe probe = parts.add(new PortProbe("PLAINTEXT", 200));
  private ServerSocket listener;
  private BrokerRegistration broker;

  @BeforeEach
  void listen() throws IOException {
    listener = parts.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
    Endpoint endpoint =
        new Endpoint(
            "PLAINTEXT",
            SecurityProtocol.PLAINTEXT,
            listener.getInetAddress().getHostAddress(),
            listener.getLocalPort());
    broker =
        new BrokerRegistration.Builder()
            .setId(1)
            .setIncarnationId(Uuid.ONE_UUID)
            .setListeners(List.of(endpoint))
            .build();
    assertThat(probe.probe(broker)).isEqualTo(Port.OPEN);
  }

  @AfterEach
  void close() throws IOException {
    parts.close();
  }

  private void fillAcceptQueue() throws IOException {
    try {
      while (true) {
        parts.add(new Socket()).connect(listener.getLocalSocketAddress(), 200);
      }
    } catch (SocketTimeoutException full) {
      // The kernel now drops every SYN.
    }
  }

  @Test
  void a_full_accept_queue_is_not_a_lost_host() throws IOException {
    fillAcceptQueue();

    assertThat(probe.probe(broker)).isEqualTo(Port.UNKNOWN);
  }

  @Test
  void a_timeout_is_a_lost_host_once_the_kept_connection_has_failed() throws IOException {
    try (Socket kept = listener.accept()) {
      kept.setSoLinger(true, 0);
    }
    fillAcceptQueue();

    assertThat(probe.probe(broker)).isEqualTo(Port.GONE);
    assertThat(probe.probe(broker)).isEqualTo(Port.GONE);
  }

  @Test
  void a_host_that_has_closed_the_kept_connection_is_not_lost() throws IOException {
    listener.accept().close();
    fillAcceptQueue();

    assertThat(probe.probe(broker)).isEqualTo(Port.UNKNOWN);
    assertThat(probe.probe(broker)).isEqualTo(Port.UNKNOWN);
  }

  /** A standby controller finds it so, if it probes seconds after a container was killed. */
  @Test
  void a_connection_that_failed_after_its_end_is_a_lost_host() throws IOException {
    try (Socket accepted = listener.accept()) {
      accepted.shutdownOutput();
      accepted.setSoLinger(true, 0);
    }
    fillAcceptQueue();

    assertThat(probe.probe(broker)).isEqualTo(Port.GONE);
    assertThat(probe.probe(broker)).isEqualTo(Port.GONE);
  }

  /** A socket that only stops writing does not reject the byte either. */
  @Test
  void silence_after_the_kept_connection_has_ended_is_a_lost_host() throws IOException {
    parts.add(listener.accept()).shutdownOutput();
    fillAcceptQueue();

    assertThat(probe.probe(broker)).isEqualTo(Port.GONE);
  }

  @Test
  void a_name_that_has_disappeared_is_probed_at_its_last_address() throws IOException {
    Endpoint unnamed =
        new Endpoint("PLAINTEXT", SecurityProtocol.PLAINTEXT, "[no name]", listener.getLocalPort());
    BrokerRegistration same =
        new BrokerRegistration.Builder()
            .setId(1)
            .setIncarnationId(Uuid.ONE_UUID)
            .setListeners(List.of(unnamed))
            .build();
    assertThat(probe.probe(same)).isEqualTo(Port.OPEN);
    listener.close();

    assertThat(probe.probe(same)).isEqualTo(Port.GONE);
  }

  @Test
  void a_refused_connection_is_a_process_that_has_ended() throws IOException {
    listener.close();

    assertThat(probe.probe(broker)).isEqualTo(Port.GONE);
  }
}
