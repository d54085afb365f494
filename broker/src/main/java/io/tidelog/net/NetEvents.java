package io.tidelog.net;

import org.apache.kafka.common.protocol.ApiKeys;

/** Events of a listener, for metrics. They are called on its event loops and must be quick. */
public interface NetEvents {
  /** Listens to nothing. */
  NetEvents NONE = new NetEvents() {};

  default void connectionOpened() {}

  default void connectionClosed() {}

  default void received(long bytes) {}

  default void sent(long bytes) {}

  /** A response was written, this long after its request was read. */
  default void completed(ApiKeys api, short version, long elapsedNanos) {}

  /** A client sent a malformed or unsupported request; its connection is being closed. */
  default void badInput() {}

  /** Reading a connection pauses because the receive memory is spent. */
  default void receiveMemorySpent() {}
}
