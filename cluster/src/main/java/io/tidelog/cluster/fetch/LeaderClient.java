package io.tidelog.cluster.fetch;

import java.io.IOException;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.protocol.ApiMessage;

/** Requests to a leader. One thread calls and closes; any thread may wake it or cancel. */
interface LeaderClient extends AutoCloseable {
  /**
   * Sends a request and waits for the response, whose records are valid until the next call.
   *
   * @param isObsolete is asked after {@link #wakeUp}, while no byte of the response has arrived
   * @return null if the request was obsolete
   */
  ApiMessage call(Node leader, ApiMessage request, short version, BooleanSupplier isObsolete)
      throws IOException;

  void wakeUp();

  /** Fails the current call and all later ones. */
  void cancel();

  @Override
  void close();
}
