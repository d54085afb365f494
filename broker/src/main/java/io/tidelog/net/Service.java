package io.tidelog.net;

import io.tidelog.protocol.Dispatcher;
import io.tidelog.protocol.RequestDecoder;

/**
 * What all connections of a server share.
 *
 * @param security null if the listener authenticates nobody
 */
record Service(
    Dispatcher dispatcher,
    RequestDecoder decoder,
    BufferPool pool,
    NetLimits limits,
    NetEvents events,
    ListenerSecurity security) {

  static Service of(Dispatcher dispatcher, NetSettings settings, NetEvents events) {
    NetLimits limits = settings.limits();
    return new Service(
        dispatcher,
        new RequestDecoder(dispatcher.supportedApis(), dispatcher.requestLimits()),
        new BufferPool(limits.receiveMemoryBytes()),
        limits,
        events,
        settings.security());
  }

  /** The same with the events of one loop. */
  Service onLoop(int number) {
    return new Service(dispatcher, decoder, pool, limits, events.onLoop(number), security);
  }
}
