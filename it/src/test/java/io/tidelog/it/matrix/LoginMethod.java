package io.tidelog.it.matrix;

import java.util.Locale;
import java.util.stream.Stream;

/** A way to log in: a security protocol with a SASL mechanism, or a client certificate. */
record LoginMethod(String protocol, Credential credential) {

  /** What a client presents. */
  enum Credential {
    PLAIN("PLAIN"),
    SCRAM_256("SCRAM-SHA-256"),
    SCRAM_512("SCRAM-SHA-512"),
    SIGNED_TOKEN("OAUTHBEARER"),
    UNSIGNED_TOKEN("OAUTHBEARER"),
    KERBEROS("GSSAPI"),
    CERTIFICATE(null);

    /** Null without SASL. */
    final String mechanism;

    Credential(String mechanism) {
      this.mechanism = mechanism;
    }
  }

  /** With and without TLS, where both are possible. */
  static Stream<LoginMethod> of(Credential credential) {
    return (credential == Credential.CERTIFICATE
            ? Stream.of("SSL")
            : Stream.of("SASL_PLAINTEXT", "SASL_SSL"))
        .map(protocol -> new LoginMethod(protocol, credential));
  }

  @Override
  public String toString() {
    return (credential + "-" + protocol).toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
