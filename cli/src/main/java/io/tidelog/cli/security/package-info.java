/**
 * Job: the commands that set up security: {@code init}, {@code users}, {@code acls}, {@code quotas}
 * and {@code tokens}. This package is internal and may change.
 *
 * <p>Start reading at: {@link io.tidelog.cli.security.InitCommand}, then {@link
 * io.tidelog.cli.security.UsersCommand}.
 *
 * <p>Uses: broker, broker.node, cli.client, cli.terminal, config, controller, disk, metadata,
 * security.acl, security.certificate, storage.text, Kafka's admin client, picocli.
 *
 * <p>Threads: each command runs on the main thread. The admin client has one of its own.
 */
package io.tidelog.cli.security;
