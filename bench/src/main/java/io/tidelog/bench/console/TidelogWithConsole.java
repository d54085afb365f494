package io.tidelog.bench.console;

import io.tidelog.bench.server.Server;
import io.tidelog.bench.server.TidelogServer;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Tidelog with {@code --console} on a loopback port. */
record TidelogWithConsole(TidelogServer plain, int consolePort, Map<String, String> environment)
    implements Server {
  private static final int TIMEOUT_MS = 30_000;

  @Override
  public String name() {
    return "Tidelog with its console";
  }

  @Override
  public void prepare(Path directory, int port) {
    plain.prepare(directory, port);
  }

  @Override
  public ProcessBuilder command(Path directory, int port) {
    List<String> command = new ArrayList<>(plain.command(directory, port).command());
    command.addAll(List.of("--console", "127.0.0.1:" + consolePort));
    ProcessBuilder process = new ProcessBuilder(command);
    process.environment().putAll(environment);
    return process;
  }

  @Override
  public Map<String, String> durableTopic() {
    return plain.durableTopic();
  }

  @Override
  public Map<String, String> headerTopic() {
    return plain.headerTopic();
  }

  /** The console starts after the broker accepts clients. */
  void awaitConsole() throws IOException {
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MS);
    while (true) {
      try {
        get("/readyz");
        return;
      } catch (ConnectException notYet) {
        if (System.nanoTime() - deadline > 0) {
          throw notYet;
        }
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
      }
    }
  }

  /**
   * Reads a whole response, compressed if the console wants, as Prometheus and browsers do.
   *
   * @return the time it took, in milliseconds
   * @throws IOException unless the status is 200
   */
  double get(String path) throws IOException {
    long startNs = System.nanoTime();
    URI address = URI.create("http://127.0.0.1:" + consolePort + path);
    HttpURLConnection http = (HttpURLConnection) address.toURL().openConnection(Proxy.NO_PROXY);
    http.setReadTimeout(TIMEOUT_MS);
    http.setRequestProperty("Accept-Encoding", "gzip");
    if (http.getResponseCode() != HttpURLConnection.HTTP_OK) {
      throw new IOException("GET " + path + " returned status " + http.getResponseCode());
    }
    try (InputStream body = http.getInputStream()) {
      body.transferTo(OutputStream.nullOutputStream());
    }
    return (System.nanoTime() - startNs) / 1e6;
  }
}
