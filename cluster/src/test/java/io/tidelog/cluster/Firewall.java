package io.tidelog.cluster;

import io.tidelog.broker.node.Parts;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/** Passes loopback connections on to a port, and can forget them as a stateful firewall does. */
public final class Firewall implements Closeable {
  private final ServerSocket server = new ServerSocket(0, 100, InetAddress.getByName("127.0.0.1"));
  private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
  private final Set<Socket> forgotten = ConcurrentHashMap.newKeySet();
  private final AtomicInteger connections = new AtomicInteger();

  public Firewall(int targetPort) throws IOException {
    start(() -> accept(targetPort));
  }

  public int port() {
    return server.getLocalPort();
  }

  /** How many it has accepted. */
  public int connections() {
    return connections.get();
  }

  /** Silently drops all later bytes of the open connections. New connections work. */
  public void forget() {
    forgotten.addAll(sockets);
  }

  private void accept(int targetPort) {
    while (!server.isClosed()) {
      try {
        Socket client = server.accept();
        sockets.add(client);
        connections.incrementAndGet();
        Socket target = new Socket(server.getInetAddress(), targetPort);
        sockets.add(target);
        start(() -> copy(client, target));
        start(() -> copy(target, client));
      } catch (IOException closedOrRefused) {
        // The loop ends if this firewall was closed.
      }
    }
  }

  private void copy(Socket from, Socket to) {
    try (from;
        to) {
      byte[] bytes = new byte[16 << 10];
      for (int count; (count = from.getInputStream().read(bytes)) >= 0; ) {
        if (!forgotten.contains(from)) {
          to.getOutputStream().write(bytes, 0, count);
        }
      }
    } catch (IOException ended) {
      // Either side has closed its connection.
    }
  }

  private static void start(Runnable work) {
    Thread thread = new Thread(work, "firewall");
    thread.setDaemon(true);
    thread.start();
  }

  @Override
  public void close() throws IOException {
    try (Parts all = new Parts()) {
      server.close();
      sockets.forEach(all::add);
    }
  }
}
