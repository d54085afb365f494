/**
 * Job: decodes and encodes keys and values with Confluent's prefix, a schema file or a number
 * format, and filters records by their fields. No class of it is loaded until a command or a page
 * needs one.
 *
 * <p>Start reading at: {@link io.tidelog.schemas.Schemas}, then {@link io.tidelog.schemas.Filter}.
 *
 * <p>Uses: disk, schemas.format, schemas.source.
 *
 * <p>Threads: the caller's, which waits for a source when it meets a new schema id. All public
 * classes are thread-safe.
 */
package io.tidelog.schemas;
