package io.tidelog.net;

import io.tidelog.protocol.Dispatcher;
import io.tidelog.protocol.PeerFaults;
import io.tidelog.protocol.RequestDecoder;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.slf4j.LoggerFactory;

/**
 * What all connections of a server share.
 *
 * @param security null if the listener authenticates nobody
 * @param closings logs why connections were closed, at a limited rate
 * @param retrying the open connections whose {@link Retries} are or were harmless; thread-safe
 */
record Service(
    Dispatcher dispatcher,
    RequestDecoder decoder,
    BufferPool pool,
    NetLimits limits,
    NetEvents events,
    ListenerSecurity security,
    PeerFaults closings,
    Set<Connection> retrying) {
  private static final int MAX_CLOSING_LINES = 100;

  static Service of(
      Dispatcher dispatcher, NetSettings settings, NetEvents events, LongSupplier nanoClock) {
    NetLimits limits = settings.limits();
    return new Service(
        dispatcher,
        new RequestDecoder(dispatcher.supportedApis(), dispatcher.requestLimits()),
        new BufferPool(limits.receiveMemoryBytes()),
        limits,
        events,
        settings.security(),
        new PeerFaults(
            LoggerFactory.getLogger(Connection.class)::warn, nanoClock, MAX_CLOSING_LINES),
        ConcurrentHashMap.newKeySet());
  }

  /** The same with the events of one loop. */
  Service onLoop(int number) {
    return new Service(
        dispatcher, decoder, pool, limits, events.onLoop(number), security, closings, retrying);
  }
}
