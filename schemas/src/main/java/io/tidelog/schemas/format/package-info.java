/**
 * Job: turns Avro, Protobuf and JSON Schema data into JSON and back. It also prints, normalizes and
 * compares schemas. The libraries parse the schemas. The data is read here, within {@link
 * io.tidelog.schemas.format.Decoding}'s limits.
 *
 * <p>Start reading at: {@link io.tidelog.schemas.format.Schema}.
 *
 * <p>Uses: nothing.
 *
 * <p>Threads: the caller's. A schema is thread-safe.
 */
package io.tidelog.schemas.format;
