package io.tidelog.testkit;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;

/** Linux gives all of 127.0.0.0/8 to the loopback interface, and macOS only 127.0.0.1. */
public final class Loopback {
  /** The reason for skipping a test. */
  public static final String MISSING = "needs 127.0.0.2 and the other loopback addresses of Linux";

  private Loopback() {}

  /** It tries an address that nobody has added as an alias. */
  public static boolean hasAllAddresses() {
    try (Socket socket = new Socket()) {
      socket.bind(new InetSocketAddress("127.12.34.56", 0));
      return true;
    } catch (IOException missing) {
      return false;
    }
  }
}
