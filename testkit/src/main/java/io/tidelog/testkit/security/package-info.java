/**
 * Job: what tests of TLS and SASL need around a broker: a certificate authority, an OAuth key
 * server and a Kerberos KDC. All run in the test's process and listen only on loopback. A module
 * that uses them declares their libraries, which are optional here.
 *
 * <p>Start reading at: {@link io.tidelog.testkit.security.TestAuthority}.
 *
 * <p>Uses: testkit, Bouncy Castle, jose4j, Apache Kerby.
 *
 * <p>Threads: the two servers have threads of their own until they are closed.
 */
package io.tidelog.testkit.security;
