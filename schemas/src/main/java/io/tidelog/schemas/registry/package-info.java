/**
 * Job: a schema registry with Confluent's rules and its format of the topic {@code _schemas}. It
 * has no listener, and knows the topic only as a {@link io.tidelog.schemas.registry.SchemaLog}.
 *
 * <p>Start reading at: {@link io.tidelog.schemas.registry.SchemaStore}, then {@link
 * io.tidelog.schemas.registry.Subjects} and {@link io.tidelog.schemas.registry.Decision}.
 *
 * <p>Uses: schemas.format, schemas.source.
 *
 * <p>Threads: the callers', which wait for the log. One at a time reads it, and one writes it.
 */
package io.tidelog.schemas.registry;
