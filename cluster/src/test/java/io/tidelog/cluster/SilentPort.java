package io.tidelog.cluster;

import io.tidelog.broker.node.Parts;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;

/** Makes a port look like one on a host that is frozen, powered off or unreachable. */
public final class SilentPort {
  private SilentPort() {}

  /** Fills the listener's accept queue, so that the kernel drops every SYN. */
  public static void silence(ServerSocket listener, Parts sockets) throws IOException {
    try {
      while (true) {
        sockets.add(new Socket()).connect(listener.getLocalSocketAddress(), 200);
      }
    } catch (SocketTimeoutException full) {
      // That was the first dropped one.
    }
  }
}
