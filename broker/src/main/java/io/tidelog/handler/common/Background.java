package io.tidelog.handler.common;

import io.tidelog.protocol.Responder;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.apache.kafka.common.protocol.Errors;

/** Runs the part of a request that would block an event loop. */
public final class Background {
  private Background() {}

  /** Runs the work on the executor. The request fails if the work throws or cannot be submitted. */
  public static void run(Executor executor, Responder responder, Runnable work) {
    try {
      executor.execute(() -> {
        try {
          work.run();
        } catch (Throwable thrown) {
          responder.fail(thrown);
        }
      });
    } catch (RejectedExecutionException shuttingDown) {
      responder.fail(Errors.COORDINATOR_NOT_AVAILABLE.exception("The broker is shutting down."));
    }
  }
}
