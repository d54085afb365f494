/**
 * Job: finds the text of a schema by its id or its subject, in a registry or in the topic _schemas.
 *
 * <p>Start reading at: {@link io.tidelog.schemas.source.SchemaSource}.
 *
 * <p>Uses: nothing.
 *
 * <p>Threads: the caller's, which waits for the network. All sources are thread-safe.
 */
package io.tidelog.schemas.source;
