package io.tidelog.cli.serve;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.text.DecimalFormat;
import java.text.DecimalFormatSymbols;
import java.util.Locale;
import java.util.zip.CRC32C;

/**
 * Initializes the parts of the JDK that startup needs on a second thread, in the order of their
 * use. The main thread meanwhile reads the settings.
 *
 * <p>It must use no class that has a logger, because logging is not configured yet.
 */
final class ServeWarmUp implements Runnable {
  private ServeWarmUp() {}

  static void start() {
    Thread thread = new Thread(new ServeWarmUp(), "tidelog-warm-up");
    thread.setDaemon(true);
    thread.start();
  }

  @Override
  public void run() {
    // Kafka's Utils creates such a format when it is initialized.
    Object unused = new DecimalFormat("0.##", DecimalFormatSymbols.getInstance(Locale.ENGLISH));
    unused = InetAddress.getLoopbackAddress();
    try {
      SocketChannel.open().close();
      Selector.open().close();
    } catch (IOException e) {
      // Startup meets the same failure, and reports it.
    }
    unused = new CRC32C();
  }
}
