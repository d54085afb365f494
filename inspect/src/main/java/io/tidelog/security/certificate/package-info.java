/**
 * Job: generates keys and X.509 certificates for {@code tidelog init} and the embedded broker. This
 * package is internal and may change.
 *
 * <p>Start reading at: {@link io.tidelog.security.certificate.CertifiedKey}.
 *
 * <p>Uses: only the JDK.
 *
 * <p>Threads: everything is immutable.
 */
package io.tidelog.security.certificate;
