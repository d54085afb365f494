package io.tidelog.cluster.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.node.Parts;
import io.tidelog.cluster.SilentPort;
import io.tidelog.cluster.net.PortProbe.Port;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Node;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The listener accepts nothing, like that of a paused broker. */
class PortProbeTest {
  private static final int TIMEOUT_MS = 200;

  private final Parts parts = new Parts();
  private long nowMs;
  private long msBetweenClockReads;
  private final PortProbe probe = new PortProbe(HostNames.SYSTEM, TIMEOUT_MS, this::readClock);
  private ServerSocket listener;
  private Node broker;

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

  private Node brokerAt(String host) {
    return new Node(1, host, listener.getLocalPort());
  }

  @AfterEach
  void close() throws IOException {
    parts.close();
  }

  private void fillAcceptQueue() throws IOException {
    SilentPort.silence(listener, parts);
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
  void a_refusal_counts_only_at_the_address_where_the_node_has_listened() throws IOException {
    InetAddress[] addresses = {InetAddress.getByName("127.0.0.2"), listener.getInetAddress()};
    PortProbe ofBoth = new PortProbe(name -> addresses, TIMEOUT_MS, this::readClock);
    assertThat(ofBoth.probe(broker)).isEqualTo(Port.OPEN);

    fillAcceptQueue();
    assertThat(ofBoth.probe(broker)).isEqualTo(Port.UNKNOWN);
    assertThat(ofBoth.probe(broker)).isEqualTo(Port.UNKNOWN);

    listener.close();
    assertThat(ofBoth.probe(broker)).isEqualTo(Port.REFUSED);
  }

  @Test
  void a_name_that_gains_a_refusing_address_does_not_make_a_silent_node_dead() throws IOException {
    List<InetAddress> addresses = new ArrayList<>(List.of(listener.getInetAddress()));
    PortProbe ofAll =
        new PortProbe(name -> addresses.toArray(InetAddress[]::new), TIMEOUT_MS, this::readClock);
    assertThat(ofAll.probe(broker)).isEqualTo(Port.OPEN);
    fillAcceptQueue();
    assertThat(ofAll.probe(broker)).isEqualTo(Port.UNKNOWN);

    addresses.add(0, InetAddress.getByName("127.0.0.2"));

    assertThat(ofAll.probe(broker)).isEqualTo(Port.UNKNOWN);
  }

  @Test
  void a_refused_connection_is_a_process_that_has_ended() throws IOException {
    listener.close();

    assertThat(probe.probe(broker)).isEqualTo(Port.REFUSED);
  }
}
