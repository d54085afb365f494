package io.tidelog.embedded;

import java.io.IOException;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.text.DecimalFormatSymbols;
import java.util.Comparator;
import java.util.Date;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Initializes the parts of the JDK that the first startup needs, on a second thread. The first
 * thread meanwhile copies the bundled jars.
 */
final class JdkWarmUp implements Runnable {
  private JdkWarmUp() {}

  static void start() {
    Thread thread = new Thread(new JdkWarmUp(), "tidelog-warm-up");
    thread.setDaemon(true);
    thread.start();
  }

  @Override
  @SuppressWarnings("JavaUtilDate")
  public void run() {
    // Lambdas and streams; Kafka's number format; the date that Properties.store writes.
    Object unused =
        Stream.of(DecimalFormatSymbols.getInstance(Locale.ENGLISH), new Date(0))
            .sorted(Comparator.comparing(Object::toString))
            .collect(Collectors.toMap(Object::toString, item -> item));
    try {
      SocketChannel.open().close();
      Selector.open().close();
    } catch (IOException e) {
      // The startup meets the same failure, and reports it.
    }
  }
}
