package io.tidelog.bench.load;

import io.tidelog.bench.result.Sample;
import io.tidelog.bench.run.PageCache;
import io.tidelog.bench.run.Subject;
import java.io.IOException;
import java.time.Duration;

/** A load on one server that warms up with what it measures. */
abstract class ServedSubject implements Subject {
  final Serving serving;
  final PageCache pageCache;

  /**
   * A load that has the server to itself for now.
   *
   * @param serving closed with this
   */
  ServedSubject(Serving serving) {
    this.serving = serving;
    this.pageCache = new PageCache(serving.plan());
  }

  @Override
  public void warmUp() throws Exception {
    // Sample by sample: the code for a new topic has to be compiled too.
    for (long i = Math.max(1, serving.plan().warmUp().dividedBy(serving.span())); i > 0; i--) {
      sample();
    }
  }

  @Override
  public final Sample sample() throws Exception {
    return run(serving.span());
  }

  /** Loads the server for about so long. */
  abstract Sample run(Duration span) throws Exception;

  @Override
  public void close() throws IOException {
    serving.close();
  }
}
