package io.tidelog.cli.security;

import io.tidelog.cli.terminal.CommandException;
import io.tidelog.storage.text.Escape;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;

/** What the files of {@code tidelog init} have in common, for a single node and for a cluster. */
final class InitFiles {
  static final String SERVER = "server.properties";
  static final String CLIENT = "client.properties";
  static final String DATA = "data";
  static final String AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
  static final List<String> LOOPBACK = List.of("localhost", "127.0.0.1", "::1");
  static final int MAX_PORT = 65_535;

  static final String TOPIC_DEFAULTS =
      """
      num.partitions=1
      log.retention.hours=168
      # A record is acknowledged when it is on disk. This is faster, but a power cut can lose records:
      #tidelog.durability=page-cache
      """;

  private static final int SECRET_BYTES = 24;
  private static final String LABEL = "[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?";
  private static final String HOST =
      LABEL + "(\\." + LABEL + "){0,20}|[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:.]+";
  private static final String SCRAM_MODULE =
      "org.apache.kafka.common.security.scram.ScramLoginModule required";

  private InitFiles() {}

  static void requireHost(String source, String host) {
    if (!host.matches(HOST) || host.equals("0.0.0.0")) {
      throw CommandException.usage(
          "%s is \"%s\", expected a host name or an IP address that clients can connect to, without a port"
              .formatted(source, Escape.of(host)));
    }
  }

  /** The name goes into a JAAS line and into super.users, which have their own separators. */
  static void requireAdmin(String admin) {
    if (!admin.matches("[\\w.@-]{1,255}")) {
      throw CommandException.usage(
          "--admin is \"" + Escape.of(admin) + "\", expected letters, digits and _.@-");
    }
  }

  static void requireNoComma(Path directory) {
    if (directory.toAbsolutePath().toString().contains(",")) {
      throw CommandException.usage(
          directory.toAbsolutePath() + " has a comma, which separates the entries of log.dirs");
    }
  }

  static String secret() {
    byte[] bytes = new byte[SECRET_BYTES];
    new SecureRandom().nextBytes(bytes);
    return HexFormat.of().formatHex(bytes);
  }

  static String address(String host, int port) {
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
  }

  /** SCRAM on the listener SASL_SSL, and ACLs. */
  static String logins(String superUsers) {
    return """

    # Logins. Add users with: tidelog users add NAME
    sasl.enabled.mechanisms=SCRAM-SHA-512,SCRAM-SHA-256
    listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config=%s;
    listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config=%s;

    # Any other user may do only what an ACL allows. Add ACLs with: tidelog acls add
    authorizer.class.name=%s
    super.users=%s
    """
        .formatted(SCRAM_MODULE, SCRAM_MODULE, AUTHORIZER, superUsers);
  }

  /** It holds the certificate itself, so that it works when it is copied to another machine. */
  static String client(String brokers, String admin, String password, String certificate) {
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
            brokers, SCRAM_MODULE, admin, password, certificate.strip().replace("\n", "\\n\\\n  "));
  }

  /** Escaped, so that the file is ASCII and means the same in any encoding. */
  static String escaped(Path path) {
    return escaped(path.toString());
  }

  static String escaped(String text) {
    StringBuilder escaped = new StringBuilder();
    for (char c : text.toCharArray()) {
      if (c < ' ' || c > '~' || c == '\\') {
        escaped.append("\\u%04x".formatted((int) c));
      } else {
        escaped.append(c);
      }
    }
    return escaped.toString();
  }
}
