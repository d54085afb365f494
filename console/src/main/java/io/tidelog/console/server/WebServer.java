package io.tidelog.console.server;

import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.tidelog.net.ListenException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** Serves one site on one address. */
public final class WebServer implements AutoCloseable {
  private static final int BACKLOG = 256;

  private final HttpServer server;
  private final Workers workers;
  private final ScheduledExecutorService watchdog;

  private WebServer(HttpServer server, Workers workers) {
    this.server = server;
    this.workers = workers;
    this.watchdog =
        Executors.newSingleThreadScheduledExecutor(
            task -> {
              Thread thread = new Thread(task, "tidelog-http-watchdog");
              thread.setDaemon(true);
              return thread;
            });
    watchdog.scheduleWithFixedDelay(workers::dropOverdue, 1, 1, TimeUnit.SECONDS);
  }

  /**
   * Sets the limits that the JDK's server takes only from system properties, unless they are set.
   * They apply to the whole JVM, so only a program that owns it may call this.
   */
  public static void tuneJdk() {
    setIfAbsent("sun.net.httpserver.nodelay", "true");
    setIfAbsent("sun.net.httpserver.maxReqHeaderSize", "65536");
    setIfAbsent("jdk.httpserver.maxConnections", "1024");
  }

  private static void setIfAbsent(String property, String value) {
    System.getProperties().putIfAbsent(property, value);
  }

  /**
   * Listens and serves.
   *
   * @param tls null for plain HTTP
   */
  public static WebServer start(
      InetSocketAddress address, HttpsConfigurator tls, Site site, LongSupplier nanoTime)
      throws ListenException {
    HttpServer server = bind(address, tls);
    Workers workers = new Workers(nanoTime);
    Semaphore memory = new Semaphore(Exchange.MEMORY_BYTES);
    server.setExecutor(workers);
    server.createContext(
        "/",
        http -> {
          try (Exchange exchange = new Exchange(http, workers, memory)) {
            workers.endWait();
            site.serve(exchange);
          } catch (IOException | RuntimeException e) {
            workers.abandon();
            throw e;
          }
        });
    server.start();
    return new WebServer(server, workers);
  }

  private static HttpServer bind(InetSocketAddress address, HttpsConfigurator tls)
      throws ListenException {
    try {
      if (tls == null) {
        return HttpServer.create(address, BACKLOG);
      }
      HttpsServer server = HttpsServer.create(address, BACKLOG);
      server.setHttpsConfigurator(tls);
      return server;
    } catch (IOException e) {
      throw ListenException.of(address, e);
    }
  }

  public int port() {
    return server.getAddress().getPort();
  }

  Workers workers() {
    return workers;
  }

  @Override
  public void close() {
    watchdog.shutdownNow();
    workers.close();
    server.stop(0);
  }
}
