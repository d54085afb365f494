package io.tidelog.cli.security;

import java.nio.file.Path;

/**
 * The text of the properties files that {@code tidelog init} writes.
 *
 * @param directory where they will be, as an absolute path
 * @param host the name that clients connect to
 * @param isLocal whether only this machine may connect
 */
record InitFiles(Path directory, String host, int port, boolean isLocal) {
  static final String SERVER = "server.properties";
  static final String CLIENT = "client.properties";
  static final String KEYSTORE = "keystore.p12";
  static final String CERTIFICATE = "certificate.pem";
  static final String DATA = "data";
  static final String AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

  private static final String SCRAM_MODULE =
      "org.apache.kafka.common.security.scram.ScramLoginModule required";

  String address() {
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
  }

  String plainServer() {
    return server("PLAINTEXT");
  }

  private String server(String protocol) {
    return """
        # Tidelog uses the names of Kafka's server.properties.
        log.dirs=%s
        listeners=%s://%s
        advertised.listeners=%s://%s

        num.partitions=1
        log.retention.hours=168
        # Acknowledge a record only when it is on disk:
        #tidelog.durability=fsync
        """
        .formatted(path(DATA), protocol, isLocal ? address() : ":" + port, protocol, address());
  }

  String secureServer(String keystorePassword, String admin) {
    return server("SASL_SSL")
        + """

        # TLS, with a self-signed certificate. Clients must trust certificate.pem.
        ssl.keystore.type=PKCS12
        ssl.keystore.location=%s
        ssl.keystore.password=%s

        # Logins. Add users with: tidelog users add NAME
        sasl.enabled.mechanisms=SCRAM-SHA-512,SCRAM-SHA-256
        listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config=%s;
        listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config=%s;

        # Any other user may do only what an ACL allows. Add ACLs with: tidelog acls add
        authorizer.class.name=%s
        super.users=User:%s
        """
            .formatted(
                path(KEYSTORE), keystorePassword, SCRAM_MODULE, SCRAM_MODULE, AUTHORIZER, admin);
  }

  /** It holds the certificate itself, so that it works when it is copied to another machine. */
  String client(String admin, String password, String certificate) {
    return """
        # Logs in as a super user. Keep this file secret.
        bootstrap.servers=%s
        security.protocol=SASL_SSL
        sasl.mechanism=SCRAM-SHA-512
        sasl.jaas.config=%s username="%s" password="%s";
        ssl.truststore.type=PEM
        ssl.truststore.certificates=%s
        """
        .formatted(
            address(),
            SCRAM_MODULE,
            admin,
            password,
            certificate.strip().replace("\n", "\\n\\\n  "));
  }

  /** Escaped, so that the file is ASCII and means the same in any encoding. */
  private String path(String name) {
    StringBuilder escaped = new StringBuilder();
    for (char c : directory.resolve(name).toString().toCharArray()) {
      if (c < ' ' || c > '~' || c == '\\') {
        escaped.append("\\u%04x".formatted((int) c));
      } else {
        escaped.append(c);
      }
    }
    return escaped.toString();
  }
}
