package io.tidelog.testkit.security;

import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.kerby.kerberos.kerb.KrbException;
import org.apache.kerby.kerberos.kerb.server.KdcConfigKey;
import org.apache.kerby.kerberos.kerb.server.SimpleKdcServer;

/**
 * A Kerberos KDC. While it runs, the system property {@code java.security.krb5.conf} points this
 * JVM at it, so only one may run at a time.
 */
public final class TestKdc implements AutoCloseable {
  public static final String REALM = "EXAMPLE.COM";

  /** The principal of a broker on loopback with the service name "kafka". */
  public static final String BROKER = "kafka/localhost";

  private static final String CONF_PROPERTY = "java.security.krb5.conf";

  private final Path directory;
  private final String confBefore = System.getProperty(CONF_PROPERTY);
  private final SimpleKdcServer kdc;

  public TestKdc(Path directory) throws IOException {
    this.directory = Files.createDirectories(directory);
    int port = Ports.free();
    try {
      kdc = new SimpleKdcServer();
      kdc.setWorkDir(directory.toFile());
      kdc.setKdcRealm(REALM);
      kdc.setKdcHost("127.0.0.1");
      kdc.setAllowUdp(false);
      kdc.setKdcTcpPort(port);
      // MIT's client library fails Kerby's pre-authentication when it uses a keytab.
      kdc.getKdcConfig().setBoolean(KdcConfigKey.PREAUTH_REQUIRED, false);
      kdc.init();
      kdc.start();
    } catch (KrbException e) {
      throw new IOException(e);
    }
    Files.writeString(
        krb5Conf(),
        """
        [libdefaults]
          default_realm = %1$s
          udp_preference_limit = 1
          dns_lookup_kdc = false
          dns_lookup_realm = false
          dns_canonicalize_hostname = false
          rdns = false
        [realms]
          %1$s = {
            kdc = 127.0.0.1:%2$d
          }
        """
            .formatted(REALM, port));
    System.setProperty(CONF_PROPERTY, krb5Conf().toString());
  }

  /** For other processes: KRB5_CONFIG, or the system property java.security.krb5.conf. */
  public Path krb5Conf() {
    return directory.resolve("clients.conf");
  }

  /**
   * The keytab of a principal such as "alice" or {@link #BROKER}, which is created if necessary.
   */
  public Path keytab(String principal) throws IOException {
    Path file = directory.resolve(principal.replace('/', '-') + ".keytab");
    if (!Files.exists(file)) {
      try {
        kdc.createPrincipal(principal + "@" + REALM);
        kdc.exportPrincipal(principal + "@" + REALM, file.toFile());
      } catch (KrbException e) {
        throw new IOException(e);
      }
    }
    return file;
  }

  /** A value of sasl.jaas.config that logs in as this principal, for a client or a broker. */
  public String jaas(String principal) throws IOException {
    return "com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true"
        + " refreshKrb5Config=true serviceName=kafka keyTab=\"%s\" principal=\"%s@%s\";"
            .formatted(keytab(principal), principal, REALM);
  }

  @Override
  public void close() throws IOException {
    try {
      kdc.stop();
    } catch (KrbException e) {
      throw new IOException(e);
    } finally {
      if (confBefore == null) {
        System.clearProperty(CONF_PROPERTY);
      } else {
        System.setProperty(CONF_PROPERTY, confBefore);
      }
    }
  }
}
