package io.tidelog.tiered.log;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Asynchronous work of which one run at a time is in progress. A run ends on the planner's thread,
 * so a plan sees either all its effects or the run. Thread-safe.
 */
final class Job {
  private final Services services;
  private final Object subject;
  private final String name;
  private CompletableFuture<Void> running = CompletableFuture.completedFuture(null);
  private volatile String error;

  Job(Services services, Object subject, String name) {
    this.services = services;
    this.subject = subject;
    this.name = name;
  }

  /** Starts a run unless one is in progress. The result is that of either, and never fails. */
  CompletableFuture<Void> start(Supplier<CompletableFuture<?>> work) {
    CompletableFuture<Void> run = new CompletableFuture<>();
    synchronized (this) {
      if (!running.isDone()) {
        return running;
      }
      running = run;
    }
    CompletableFuture<?> unused =
        CompletableFuture.completedFuture(null)
            .thenCompose(none -> work.get())
            .whenCompleteAsync(
                (result, failure) -> {
                  error = failure == null ? null : services.report(subject, name, failure, error);
                  run.complete(null);
                },
                services.planner);
    return run;
  }

  /** Completes when the run in progress has ended. */
  synchronized CompletableFuture<Void> idle() {
    return running;
  }

  /** Why the last run failed, or null. */
  String error() {
    return error;
  }

  void clearError() {
    error = null;
  }
}
