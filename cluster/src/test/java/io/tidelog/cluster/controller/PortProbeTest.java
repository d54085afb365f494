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
  private static final int TIMEOUT_MS = 200;

  private final Parts parts = new Parts();
  private long nowMs;
  private long msBetweenClockReads;
  private final PortProbe probe = new PortProbe("PLAINTEXT", TIMEOUT_MS, this::readClock);
  private ServerSocket listener;
  private BrokerRegistration broker;

  private long readClock() {
    nowMs += msBetweenClockReads;
    return nowMs;
  }

  @BeforeEach
  void listen() throws IOException {
    listener = parts.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
    broker = brokerAt(listener.getInetAddress().getHostAddress());
    assertThat(probe.probe(broker)).isEqualTo(Port.OPEN);
  }

  private BrokerRegistration brokerAt(String host) {
    Endpoint endpoint =
        new Endpoint("PLAINTEXT", SecurityProtocol.PLAINTEXT, host, listener.getLocalPort());
    return new BrokerRegistration.Builder()
        .setId(1)
        .setIncarnationId(Uuid.ONE_UUID)
        .setListeners(List.of(endpoint))
        .build();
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
      // The kernel now drops every SYN, as a frozen host does.
    }
  }

  @Test
  void a_silent_host_is_not_a_process_that_has_ended() throws IOException {
    fillAcceptQueue();

    assertThat(probe.probe(broker)).isEqualTo(Port.UNKNOWN);
  }

  @Test
  void a_silent_host_that_has_reset_an_earlier_connection_may_return() throws IOException {
    try (Socket earlier = listener.accept()) {
      earlier.setSoLinger(true, 0);
    }
    fillAcceptQueue();

    assertThat(probe.probe(broker)).isEqualTo(Port.UNKNOWN);
  }

  @Test
  void a_failure_after_the_timeout_is_not_taken_for_a_refusal() throws IOException {
    listener.close();
    msBetweenClockReads = TIMEOUT_MS;

    assertThat(probe.probe(broker)).isEqualTo(Port.UNKNOWN);
  }

  @Test
  void a_name_that_has_disappeared_proves_nothing() throws IOException {
    listener.close();

    assertThat(probe.probe(brokerAt("[no name]"))).isEqualTo(Port.UNKNOWN);
  }

  @Test
  void a_refused_connection_is_a_process_that_has_ended() throws IOException {
    listener.close();

    assertThat(probe.probe(broker)).isEqualTo(Port.REFUSED);
  }
}
