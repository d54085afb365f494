package io.tidelog.net;

import io.tidelog.protocol.Dispatcher;
import io.tidelog.protocol.RequestDecoder;

/** What all connections of a server share. */
record Service(
    Dispatcher dispatcher,
    RequestDecoder decoder,
    BufferPool pool,
    NetLimits limits,
    NetEvents events) {

  static Service of(Dispatcher dispatcher, NetLimits limits, NetEvents events) {
    return new Service(
        dispatcher,
        new RequestDecoder(dispatcher.supportedApis()),
        new BufferPool(limits.receiveMemoryBytes()),
        limits,
        events);
  }
}
