/**
 * Job: turns Kafka's TLS and SASL settings into the security of each listener, and passes SASL
 * frames to Kafka's authenticator. Key stores, mechanisms, JAAS and principal builders are Kafka's
 * classes too. This package is internal and may change. A broker without security settings loads
 * none of it.
 *
 * <p>Start reading at: {@link io.tidelog.security.auth.Authentication}, then {@link
 * io.tidelog.security.auth.SaslAuthenticator}.
 *
 * <p>Uses: config, disk, metadata, net, protocol, replica, Kafka's security classes, jose4j, slf4j.
 *
 * <p>Threads: two pools that start threads on demand. {@code tidelog-tls-N} computes handshakes and
 * reloads changed certificates; {@code tidelog-login-N} runs SASL steps and principal builders.
 * Dynamic configs are validated and applied on the controller's thread.
 */
package io.tidelog.security.auth;
