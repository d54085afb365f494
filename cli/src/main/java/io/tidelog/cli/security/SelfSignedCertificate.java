package io.tidelog.cli.security;

import io.tidelog.cli.terminal.CommandException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.Base64;
import java.util.Collection;
import java.util.stream.Collectors;

/** Creates a key and a self-signed certificate with the JDK's keytool. */
final class SelfSignedCertificate {
  private static final String ALIAS = "tidelog";
  private static final String PASSWORD_VARIABLE = "TIDELOG_KEYSTORE_PASSWORD";
  private static final int PEM_COLUMNS = 64;

  private SelfSignedCertificate() {}

  /**
   * Writes a PKCS12 keystore.
   *
   * @param keystore a new file, in a directory that only this user can read
   * @param hosts validated host names and IP addresses
   * @return the certificate as PEM
   */
  static String create(Path keystore, String password, Collection<String> hosts)
      throws IOException {
    Path keytool = Path.of(System.getProperty("java.home"), "bin", "keytool");
    if (!Files.isExecutable(keytool)) {
      throw CommandException.unreachable(
          keytool + " does not exist; set JAVA_HOME to a Java that has keytool");
    }
    String names =
        hosts.stream()
            .map(host -> (host.matches("[0-9.]+|.*:.*") ? "ip:" : "dns:") + host)
            .collect(Collectors.joining(","));
    // The start date is in the past, so that a client whose clock is behind accepts it.
    ProcessBuilder command =
        new ProcessBuilder(
            keytool.toString(),
            "-J-XX:TieredStopAtLevel=1",
            "-genkeypair",
            "-alias",
            ALIAS,
            "-keyalg",
            "EC",
            "-groupname",
            "secp256r1",
            "-dname",
            "CN=Tidelog",
            "-ext",
            "san=" + names,
            "-startdate",
            "-1d",
            "-validity",
            "3650",
            "-storetype",
            "PKCS12",
            "-keystore",
            keystore.toString(),
            "-storepass:env",
            PASSWORD_VARIABLE);
    command.environment().put(PASSWORD_VARIABLE, password); // Arguments are visible to all users.
    run(command);
    return pem(keystore, password);
  }

  private static void run(ProcessBuilder command) throws IOException {
    Process process = command.redirectErrorStream(true).start();
    try (InputStream in = process.getInputStream()) {
      process.getOutputStream().close();
      String output = new String(in.readAllBytes(), StandardCharsets.UTF_8);
      if (process.waitFor() != 0) {
        throw new IOException("keytool failed: " + output.strip().replace('\n', ' '));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while keytool was running", e);
    } finally {
      process.destroyForcibly();
    }
  }

  private static String pem(Path keystore, String password) throws IOException {
    try {
      byte[] der =
          KeyStore.getInstance(keystore.toFile(), password.toCharArray())
              .getCertificate(ALIAS)
              .getEncoded();
      return "-----BEGIN CERTIFICATE-----\n"
          + Base64.getMimeEncoder(PEM_COLUMNS, new byte[] {'\n'}).encodeToString(der)
          + "\n-----END CERTIFICATE-----\n";
    } catch (GeneralSecurityException e) {
      throw new IOException("the new keystore cannot be read: " + e.getMessage(), e);
    }
  }
}
