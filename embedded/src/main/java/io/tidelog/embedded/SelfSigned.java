package io.tidelog.embedded;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;

/** A self-signed certificate for 127.0.0.1 and localhost. The JDK's keytool runs once per JVM. */
final class SelfSigned {
  private static final String PASSWORD = UUID.randomUUID().toString();

  private static byte[] keyStore;

  private SelfSigned() {}

  /** Writes the key store into a private directory. */
  static synchronized ListenerSecurity.KeySource writeTo(Path directory) throws IOException {
    Path file = directory.resolve("broker.p12");
    if (keyStore == null) {
      generate(file);
      keyStore = Files.readAllBytes(file);
    } else {
      Files.write(file, keyStore);
    }
    return new ListenerSecurity.KeySource(file, PASSWORD.toCharArray());
  }

  private static void generate(Path file) throws IOException {
    Path keytool = Path.of(System.getProperty("java.home"), "bin", "keytool");
    ProcessBuilder command =
        new ProcessBuilder(keytool.toString(), "-J-XX:TieredStopAtLevel=1", "-genkeypair");
    String[][] options = {
      {"-keyalg", "EC"},
      {"-groupname", "secp256r1"},
      {"-alias", "broker"},
      {"-dname", "CN=localhost"},
      {"-ext", "SAN=ip:127.0.0.1,dns:localhost"},
      {"-validity", "365"},
      {"-storetype", "PKCS12"},
      {"-keystore", file.toString()},
      {"-storepass:env", "TIDELOG_STORE_PASSWORD"} // Other users can read a command line.
    };
    for (String[] option : options) {
      command.command().add(option[0]);
      command.command().add(option[1]);
    }
    command.environment().put("TIDELOG_STORE_PASSWORD", PASSWORD);
    Process process;
    try {
      process = command.redirectErrorStream(true).start();
    } catch (IOException e) {
      throw new IOException(
          "tls() needs " + keytool + ". Without it, use tls(keyStore, password)", e);
    }
    try {
      process.getOutputStream().close();
      String output = new String(process.getInputStream().readAllBytes(), Charset.defaultCharset());
      if (process.waitFor() != 0) {
        throw new IOException("keytool could not generate a certificate: " + output.strip());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("Interrupted while keytool was running");
    } finally {
      process.destroy();
    }
  }
}
