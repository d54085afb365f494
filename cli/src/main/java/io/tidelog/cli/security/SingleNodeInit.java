package io.tidelog.cli.security;

import static io.tidelog.cli.security.InitFiles.CLIENT;
import static io.tidelog.cli.security.InitFiles.DATA;
import static io.tidelog.cli.security.InitFiles.LOOPBACK;
import static io.tidelog.cli.security.InitFiles.SERVER;

import io.tidelog.security.certificate.CertifiedKey;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Writes the files of a single node.
 *
 * @param hosts the names by which clients reach it; the first is advertised
 * @param admin the super user; null without security
 */
record SingleNodeInit(Path directory, List<String> hosts, int port, String admin) {
  private static final String KEYSTORE = "keystore.p12";
  private static final String CERTIFICATE = "certificate.pem";
  private static final Duration VALIDITY = Duration.ofDays(3650);

  String address() {
    return InitFiles.address(hosts.isEmpty() ? "127.0.0.1" : hosts.get(0), port);
  }

  /** Whether only this machine may connect. */
  boolean isLocal() {
    return LOOPBACK.containsAll(hosts);
  }

  /** Returns the names of what it wrote. */
  List<String> write(InstantSource clock) {
    // The settings come last: once they exist, everything that they refer to does.
    List<String> names =
        admin == null ? List.of(SERVER) : List.of(KEYSTORE, CERTIFICATE, CLIENT, DATA, SERVER);
    NewFiles.requireAbsent(directory, names);
    NewFiles.write(
        directory,
        names,
        files -> {
          if (admin == null) {
            files.add(SERVER, server("PLAINTEXT"));
          } else {
            writeSecure(files, clock);
          }
        });
    return names;
  }

  private void writeSecure(NewFiles files, InstantSource clock)
      throws IOException, GeneralSecurityException {
    String keystorePassword = InitFiles.secret();
    String adminPassword = InitFiles.secret();
    Set<String> names = new LinkedHashSet<>(hosts);
    names.addAll(LOOPBACK);
    CertifiedKey key = CertifiedKey.selfSigned("CN=Tidelog", names, clock.instant(), VALIDITY);
    files.addSecret(KEYSTORE, key.pkcs12(keystorePassword.toCharArray()));
    files.add(CERTIFICATE, key.certificatePem());
    files.addSecret(
        SERVER, server("SASL_SSL") + tls(keystorePassword) + InitFiles.logins("User:" + admin));
    files.addSecret(
        CLIENT, InitFiles.client(address(), admin, adminPassword, key.certificatePem()));
    StoppedBroker.of(null, files.staged(DATA).toString())
        .add(NewUser.withDefaults(admin), adminPassword, clock);
  }

  private String server(String protocol) {
    return """
    # Tidelog uses the names of Kafka's server.properties.
    log.dirs=%s
    listeners=%s://%s
    advertised.listeners=%s://%s

    %s\
    """
        .formatted(
            path(DATA),
            protocol,
            isLocal() ? address() : ":" + port,
            protocol,
            address(),
            InitFiles.TOPIC_DEFAULTS);
  }

  private String tls(String keystorePassword) {
    return """

    # TLS, with a self-signed certificate. Clients must trust certificate.pem.
    ssl.keystore.type=PKCS12
    ssl.keystore.location=%s
    ssl.keystore.password=%s
    """
        .formatted(path(KEYSTORE), keystorePassword);
  }

  private String path(String name) {
    return InitFiles.escaped(directory.toAbsolutePath().resolve(name));
  }
}
