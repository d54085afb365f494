package io.tidelog.testkit;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Free ports of this machine. A port that is free now may belong to a broker that is restarting, so
 * each JVM takes its ports from ranges of its own and returns none twice.
 */
public final class Ports {
  private static final int FIRST = 10_240;
  private static final int END = 32_768;
  private static final int RANGE = 256;
  private static final int MAX_TRIES = 100;

  /** A JVM owns a range by listening on its first port until it exits. */
  private static final List<ServerSocket> CLAIMS = new ArrayList<>();

  private static int next;
  private static int rangeEnd;

  private Ports() {}

  /**
   * A port that nobody uses now. It is below the ephemeral ports, which the system could give to a
   * client before the server listens.
   */
  public static int free() throws IOException {
    return firstOfFree(1);
  }

  /** The first of this many consecutive free ports. */
  public static synchronized int firstOfFree(int count) throws IOException {
    for (int tries = 1; ; tries++) {
      try {
        if (next + count > rangeEnd) {
          CLAIMS.add(
              listen(FIRST + RANGE * ThreadLocalRandom.current().nextInt((END - FIRST) / RANGE)));
          int claimed = CLAIMS.get(CLAIMS.size() - 1).getLocalPort();
          next = claimed + 1;
          rangeEnd = claimed + RANGE;
        }
        int first = next;
        next += count;
        for (int port = first; port < next; port++) {
          listen(port).close();
        }
        return first;
      } catch (BindException taken) {
        if (tries == MAX_TRIES) {
          throw taken;
        }
      }
    }
  }

  private static ServerSocket listen(int port) throws IOException {
    return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
  }
}
