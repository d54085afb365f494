/**
 * Job: authorization. It declares the permissions of every API, hosts the configured authorizer,
 * and writes the audit log. This package is internal and may change.
 *
 * <p>Start reading at: {@link io.tidelog.security.acl.ApiRules}, then {@link
 * io.tidelog.security.acl.AccessControl} and {@link io.tidelog.security.acl.ConfiguredAuthorizer}.
 *
 * <p>Uses: disk, protocol, storage.text, Kafka's authorizer and request classes, slf4j.
 *
 * <p>Threads: any thread may ask for a decision, mostly the event loops. The controller's thread
 * applies changes of the ACLs. For a plugin, {@code PluginHost} runs handlers on threads of its
 * own.
 */
package io.tidelog.security.acl;
