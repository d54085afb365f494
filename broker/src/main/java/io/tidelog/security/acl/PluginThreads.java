package io.tidelog.security.acl;

import io.tidelog.disk.GuardedBy;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;

/**
 * Threads for work that a plugin may block. One client gets only some of them, and clients that
 * wait take turns. They start on demand and end when idle. Thread-safe.
 */
final class PluginThreads {
  /** Kafka's default for num.io.threads, which all its clients share. */
  static final int MAX_PER_CLIENT = 8;

  static final int MAX_THREADS = 64;

  private final ExecutorService executor;

  /** The next turn is for the first one that may have another thread. */
  @GuardedBy("this")
  private final Map<String, Client> clients = new LinkedHashMap<>();

  @GuardedBy("this")
  private int running;

  private static final class Client {
    final String name;
    final Set<Runnable> waiting = new LinkedHashSet<>();
    int running;

    Client(String name) {
      this.name = name;
    }
  }

  PluginThreads(ThreadFactory threads) {
    executor = Executors.newCachedThreadPool(threads);
  }

  /** Runs a task in its client's turn. After {@link #close} it is dropped. */
  synchronized void execute(String client, Runnable task) {
    clients.computeIfAbsent(client, Client::new).waiting.add(task);
    startNext();
  }

  /** Drops a task that has not started. */
  synchronized void cancel(String name, Runnable task) {
    Client client = clients.get(name);
    if (client != null && client.waiting.remove(task)) {
      forgetIfIdle(client);
    }
  }

  private synchronized void startNext() {
    if (running == MAX_THREADS || executor.isShutdown()) {
      return;
    }
    clients.values().stream()
        .filter(client -> client.running < MAX_PER_CLIENT && !client.waiting.isEmpty())
        .findFirst()
        .ifPresent(this::start);
  }

  private synchronized void start(Client client) {
    Runnable task = client.waiting.iterator().next();
    executor.execute(() -> {
      try {
        task.run();
      } finally {
        ended(client);
      }
    });
    client.waiting.remove(task);
    client.running++;
    running++;
    clients.remove(client.name);
    clients.put(client.name, client);
  }

  private synchronized void ended(Client client) {
    client.running--;
    running--;
    forgetIfIdle(client);
    startNext();
  }

  private synchronized void forgetIfIdle(Client client) {
    if (client.running == 0 && client.waiting.isEmpty()) {
      clients.remove(client.name);
    }
  }

  /** Interrupts the calls that still run, and does not wait for them. */
  synchronized void close() {
    executor.shutdownNow();
  }
}
