/**
 * Job: {@code tidelog schemas}: a client of any schema registry, and a registry without a broker.
 *
 * <p>Start reading at: {@link io.tidelog.cli.schemas.SchemasCommand}.
 *
 * <p>Uses: cli.client, cli.terminal, config, http.access, protocol, registry, registry.node,
 * registry.store, schemas, schemas.format, schemas.source, storage.text.
 *
 * <p>Threads: the caller's.
 */
package io.tidelog.cli.schemas;
