package io.tidelog.cluster.fetch;

import io.tidelog.cluster.net.NodeContext;
import java.io.IOException;

/** Sends the requests of one {@link Fetcher}, and passes it the responses. Thread-safe. */
public interface FetcherDriver {
  /** A thread with a blocking connection for each fetcher. */
  Factory THREADS = FetcherThread::start;

  /** Starts drivers. */
  interface Factory {
    FetcherDriver start(NodeContext context, String name, Fetcher fetcher) throws IOException;
  }

  /** Ends a pause, and asks the fetcher whether the request in flight is obsolete. */
  void wakeUp();

  /** Abandons the request in flight. An append that has begun goes on. */
  void stop();

  /** Whether it has stopped and its last append has ended. */
  boolean hasEnded();

  /** Waits until {@link #hasEnded}. */
  void join();
}
