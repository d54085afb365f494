package io.tidelog.console.testing;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.CountDownLatch;

/** Passes loopback connections on to a port. While it is paused, that port seems to hang. */
public final class Relay implements AutoCloseable {
  private final ServerSocket server = new ServerSocket(0, 100, InetAddress.getLoopbackAddress());
  private volatile CountDownLatch open = new CountDownLatch(0);

  public Relay(int target) throws IOException {
    start(() -> accept(target));
  }

  public int port() {
    return server.getLocalPort();
  }

  public void pause() {
    open = new CountDownLatch(1);
  }

  public void resume() {
    open.countDown();
  }

  private void accept(int target) {
    while (!server.isClosed()) {
      try {
        connect(server.accept(), target);
      } catch (IOException closedOrRefused) {
        // The loop ends if this relay was closed.
      }
    }
  }

  private void connect(Socket client, int target) throws IOException {
    try {
      Socket node = new Socket(InetAddress.getLoopbackAddress(), target);
      client.setTcpNoDelay(true);
      node.setTcpNoDelay(true);
      start(() -> copy(client, node));
      start(() -> copy(node, client));
    } catch (IOException refused) {
      client.close();
    }
  }

  private void copy(Socket from, Socket to) {
    try (from;
        to) {
      byte[] bytes = new byte[16 << 10];
      for (int count; (count = from.getInputStream().read(bytes)) >= 0; ) {
        open.await();
        to.getOutputStream().write(bytes, 0, count);
      }
    } catch (IOException | InterruptedException ended) {
      // Either side has closed its connection.
    }
  }

  private static void start(Runnable work) {
    Thread thread = new Thread(work, "relay");
    thread.setDaemon(true);
    thread.start();
  }

  @Override
  public void close() throws IOException {
    resume();
    server.close();
  }
}
