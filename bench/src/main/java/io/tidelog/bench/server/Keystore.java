package io.tidelog.bench.server;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.Map;
import javax.net.SocketFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * A self-signed certificate with its key, which brokers present and everybody trusts.
 *
 * @param file from {@link SecureListener#createKeystore}
 */
public record Keystore(Path file) {
  static final String PASSWORD = "benchmark";

  public Map<String, String> keySettings() {
    return settings("ssl.keystore.");
  }

  public Map<String, String> trustSettings() {
    return settings("ssl.truststore.");
  }

  private Map<String, String> settings(String prefix) {
    return Map.of(
        prefix + "type",
        "PKCS12",
        prefix + "location",
        file.toString(),
        prefix + "password",
        PASSWORD);
  }

  /** Creates the sockets of clients that trust it. */
  public SocketFactory sockets() throws IOException, GeneralSecurityException {
    var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(KeyStore.getInstance(file.toFile(), PASSWORD.toCharArray()));
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, trust.getTrustManagers(), null);
    return context.getSocketFactory();
  }
}
