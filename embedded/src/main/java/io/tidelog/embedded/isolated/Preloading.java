package io.tidelog.embedded.isolated;

import io.tidelog.handler.BrokerApis;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.requests.AbstractRequest;

/**
 * Loads Kafka's message classes on a second thread, while the first startup of a JVM reads its
 * settings and opens its directory. Loading and verifying classes is most of that startup.
 */
final class Preloading implements Runnable {
  private static final AtomicBoolean IS_STARTED = new AtomicBoolean();

  private Preloading() {}

  static void start() {
    if (!IS_STARTED.getAndSet(true)) {
      Thread thread = new Thread(new Preloading(), "tidelog-preload");
      thread.setDaemon(true);
      thread.start();
    }
  }

  @Override
  public void run() {
    BrokerApis.preload();
    // Verifying this class loads every request class, which the first request would wait for.
    int unused = AbstractRequest.class.getDeclaredConstructors().length;
  }
}
