/**
 * Job: listeners on event loops. Accepts connections, splits their input into frames, passes each
 * request to the {@link io.tidelog.protocol.Dispatcher} on the loop that read it, and sends the
 * responses in request order. Large file slices go straight from the file to the socket, unless the
 * listener uses TLS. This package is internal and may change.
 *
 * <p>Start reading at: {@link io.tidelog.net.Server}, then {@link io.tidelog.net.Connection}.
 *
 * <p>Uses: disk, protocol, storage.limit, Kafka's {@code ApiMessage}, {@code ApiKeys} and {@code
 * SslTransportLayer}, slf4j.
 *
 * <p>Threads: one thread at a time owns a loop's selector, connections and timers. It never hands a
 * request to another thread, and a connection stays on the loop that had the least {@code LoopLoad}
 * when it was accepted. Any thread may respond or release a buffer; a response from another thread
 * is queued, and wakes the loop only if it sleeps. All loops share the buffer pool, but each reuses
 * its last buffers without the pool's lock. TLS handshakes and SASL steps run on the workers of a
 * {@link io.tidelog.net.ListenerSecurity}, one at a time per connection.
 *
 * <h2>Authentication</h2>
 *
 * On a secured listener, {@link io.tidelog.net.Login} sees every frame first. Until the client is
 * authenticated, only ApiVersions reaches the dispatcher.
 *
 * <h2>Request order</h2>
 *
 * A request starts when every earlier request of its connection has a response, sent or not.
 * Produce is the exception: it also starts while only produce requests are in flight, so that they
 * share a write and an fsync. It still waits until the previous one has its place in the append
 * order, because a batch that starts a transaction is written after verification and must not be
 * overtaken. Kafka starts a request only after it has sent the previous response. A handler asks
 * for the same with {@link io.tidelog.protocol.Request#holdBackNext} where clients could observe
 * the difference.
 *
 * <p>Offset commits and heartbeats are a second {@link io.tidelog.net.Pipeline}. Such a request
 * also starts while only offset commits are in flight, once the coordinator has queued them ({@link
 * io.tidelog.protocol.Responder#admitNext}).
 *
 * <h2>Turns</h2>
 *
 * A connection reads and starts requests for a millisecond per round at most. Handlers pass work
 * that can take longer to the {@link io.tidelog.protocol.Workers}. Between rounds a loop may pause
 * briefly to collect pipelined requests; see {@code Coalescing}.
 *
 * <h2>Accounts</h2>
 *
 * Before each request and after each turn, a connection reports what it holds to its {@link
 * io.tidelog.net.Account}. The node's {@link io.tidelog.net.ConnectionBudget} may then close it or
 * others. Whatever a connection keeps between turns must be part of that report.
 *
 * <h2>Backpressure</h2>
 *
 * No request starts while responses wait for a full socket, or while {@value
 * io.tidelog.net.Connection#MAX_UNSENT} requests are in flight ({@value
 * io.tidelog.net.Connection#MAX_UNSENT_COMMITS} for commits and heartbeats). A request that cannot
 * start stays in its socket, except for a peek at its API key, which waits on the heap. A
 * connection reads ahead only while half of the receive memory is free, so whatever waits leaves
 * that half to the others. A client can therefore occupy one receive buffer, the buffers of its
 * produce requests until they are appended, and its responses as objects and pinned slices. An
 * eighth of the receive memory is reserved for small frames. While connections wait for memory, a
 * connection whose frame arrives too slowly is closed. The time in which the node does not read it
 * never counts.
 */
package io.tidelog.net;
