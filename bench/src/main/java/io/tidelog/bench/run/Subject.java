package io.tidelog.bench.run;

import io.tidelog.bench.result.Sample;
import java.io.Closeable;
import java.io.IOException;

/** A load that is prepared on one server. */
public interface Subject extends Closeable {

  /** Loads the server without measuring. */
  default void warmUp() throws Exception {}

  /**
   * Runs once.
   *
   * @throws Exception at the first answer that is an error, or if records are not where they should
   *     be
   */
  Sample sample() throws Exception;

  /** Ends what lasts from one sample to the next. */
  @Override
  default void close() throws IOException {}
}
