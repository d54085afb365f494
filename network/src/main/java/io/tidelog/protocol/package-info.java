/**
 * Job: requests and responses, independent of sockets. Decodes a frame into a {@link
 * io.tidelog.protocol.Request}, encodes a response into bytes and file slices, and lists the
 * supported APIs and versions. Kafka's message classes read and write the fields. This package is
 * internal and may change.
 *
 * <p>Start reading at: {@link io.tidelog.protocol.RequestHandler}, then {@link
 * io.tidelog.protocol.Responder}.
 *
 * <p>Uses: storage.limit, storage.runtime, storage.text, storage.view, Kafka's message and request
 * classes, slf4j.
 *
 * <p>Threads: a request is decoded and dispatched on the event loop of its connection. Any thread
 * may call a {@link io.tidelog.protocol.Responder} or {@link
 * io.tidelog.protocol.Request#releaseBuffer}. Work that would hold up a loop goes to the {@link
 * io.tidelog.protocol.Workers}. Everything else is immutable or stays on the loop.
 */
package io.tidelog.protocol;
