package io.tidelog.security.auth;

import io.tidelog.config.PemKeyStore;
import io.tidelog.config.Printable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.SignatureException;
import java.security.UnrecoverableKeyException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import javax.net.ssl.SSLEngine;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.network.ConnectionMode;
import org.apache.kafka.common.security.ssl.SslFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads the key store and the trust store with Kafka's {@link SslFactory}. It rejects what would
 * otherwise fail at every handshake, and finds the setting that is to blame.
 */
final class TlsLoader {
  private static final Logger LOG = LoggerFactory.getLogger(TlsLoader.class);

  static final String KEYSTORE = "ssl.keystore.location";
  static final String TRUSTSTORE = "ssl.truststore.location";
  private static final String KEY = "ssl.keystore.key";
  private static final String CHAIN = "ssl.keystore.certificate.chain";
  private static final String KEY_PASSWORD = "ssl.key.password";
  private static final String KEYSTORE_PASSWORD = "ssl.keystore.password";
  private static final String CERTIFICATES = "ssl.truststore.certificates";
  private static final String TRUSTSTORE_PASSWORD = "ssl.truststore.password";
  private static final String ENGINE_FACTORY = "ssl.engine.factory.class";

  private static final Pattern TRADITIONAL_KEY = Pattern.compile("BEGIN (RSA|EC|DSA) PRIVATE KEY");
  private static final int MAX_PEM_BYTES = 1 << 20;

  /** A signature algorithm for each kind of key whose match with its certificate is checked. */
  private static final Map<String, String> SIGNATURES =
      Map.of("RSA", "SHA256withRSA", "EC", "SHA256withECDSA");

  private final ListenerConfig config;

  TlsLoader(ListenerConfig config) {
    this.config = config;
  }

  /**
   * @param isRenewal false at startup, when a stored dynamic config may still replace the stores
   */
  SslFactory load(boolean isRenewal) throws SecuritySettingException {
    if (!isSet(ENGINE_FACTORY)) {
      checkReadable(KEYSTORE);
      checkReadable(TRUSTSTORE);
    }
    SslFactory factory;
    try {
      factory = configure(values());
    } catch (RuntimeException e) {
      throw blame(e);
    }
    try {
      if (!isSet(ENGINE_FACTORY)) {
        checkKeys(factory.sslEngineFactory().keystore());
      }
      checkEngine(factory);
      if (isRenewal) {
        checkBetweenNodes(factory);
      }
      return factory;
    } catch (SecuritySettingException e) {
      factory.close();
      throw e;
    }
  }

  /** The settings for Kafka's loader, with the contents of a PEM key store that it cannot read. */
  Map<String, Object> values() throws SecuritySettingException {
    Map<String, Object> values = config.values();
    if (isSet(ENGINE_FACTORY) || !"PEM".equals(values.get("ssl.keystore.type"))) {
      return values;
    }
    if (values.get(KEY) instanceof Password key) {
      values.put(KEY, new Password(PemKeyStore.withPkcs8Key(key.value())));
    }
    try {
      if (values.get(KEYSTORE) instanceof String location) {
        PemKeyStore.complete(location)
            .map(Password::new)
            .ifPresent(text -> {
              values.put(KEYSTORE, null);
              values.putIfAbsent(KEY, text);
              values.putIfAbsent(CHAIN, text);
            });
      }
    } catch (IOException e) {
      throw config.invalid(config.nameOf(KEYSTORE), e);
    }
    return values;
  }

  /** Checks that nodes with these stores would accept each other, if they use this listener. */
  void checkBetweenNodes(SslFactory factory) throws SecuritySettingException {
    if (config.nodeUse().ownHost() != null) {
      TrialHandshake.run(factory, factory, config, config.nameOf(keySetting()));
    }
  }

  /** Kafka's loader logs a stack trace for a missing file. */
  private void checkReadable(String setting) throws SecuritySettingException {
    String location = config.get(setting, String.class);
    try {
      if (location != null && !Files.isReadable(Path.of(location))) {
        throw config.invalid(
            config.nameOf(setting), Printable.of(location) + " does not exist or is not readable");
      }
    } catch (InvalidPathException e) {
      throw config.invalid(config.nameOf(setting), e);
    }
  }

  private static SslFactory configure(Map<String, Object> values) {
    SslFactory factory = new SslFactory(ConnectionMode.SERVER);
    factory.configure(values);
    return factory;
  }

  private SecuritySettingException blame(RuntimeException failure) throws SecuritySettingException {
    if (isSet(ENGINE_FACTORY)) {
      return config.invalid(config.nameOf(ENGINE_FACTORY), failure);
    }
    if (!loadsWithout("ssl.keystore.", "ssl.key.", "ssl.truststore.")) {
      return config.invalid("ssl.protocol, ssl.provider or an ssl.*.algorithm setting", failure);
    }
    boolean isKeystore = !loadsWithout("ssl.truststore.");
    if (isKeystore && TRADITIONAL_KEY.matcher(keyText()).find()) {
      return config.invalid(
          config.nameOf(keySetting()),
          "the private key is in PKCS #1 or SEC 1 format, and is encrypted or malformed. Convert it with: openssl pkcs8 -topk8 -nocrypt -in KEY_FILE");
    }
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      // KeyStore.load reports a wrong password in this way.
      if (cause instanceof IOException && cause.getCause() instanceof UnrecoverableKeyException) {
        return config.invalid(
            config.nameOf(isKeystore ? KEYSTORE_PASSWORD : TRUSTSTORE_PASSWORD),
            "the password is wrong for "
                + config.get(isKeystore ? KEYSTORE : TRUSTSTORE, String.class));
      }
      if (cause instanceof UnrecoverableKeyException) {
        return config.invalid(config.nameOf(KEY_PASSWORD), "it does not decrypt the private key");
      }
    }
    String store = isKeystore ? keySetting() : isSet(CERTIFICATES) ? CERTIFICATES : TRUSTSTORE;
    String type = isKeystore ? "ssl.keystore.type" : "ssl.truststore.type";
    return config.invalid(
        config.nameOf(store),
        "%s (%s is %s)"
            .formatted(
                SecuritySettingException.describe(failure),
                config.nameOf(type),
                config.get(type, String.class)));
  }

  /** The key that Kafka's loader gets, or the start of its file; empty if it cannot be read. */
  private String keyText() throws SecuritySettingException {
    if (values().get(KEY) instanceof Password key) {
      return key.value();
    }
    if (!isSet(KEYSTORE)) {
      return "";
    }
    try (InputStream file = Files.newInputStream(Path.of(config.get(KEYSTORE, String.class)))) {
      return new String(file.readNBytes(MAX_PEM_BYTES), StandardCharsets.ISO_8859_1);
    } catch (IOException reportedByCaller) {
      return "";
    }
  }

  private boolean loadsWithout(String... prefixes) throws SecuritySettingException {
    Map<String, Object> values = values();
    for (String prefix : prefixes) {
      values.keySet().removeIf(name -> name.startsWith(prefix) && !name.endsWith(".type"));
    }
    try {
      configure(values).close();
      return true;
    } catch (RuntimeException e) {
      return false;
    }
  }

  private void checkKeys(KeyStore store) throws SecuritySettingException {
    String setting = config.nameOf(keySetting());
    if (store == null) {
      // A key manager of another provider, such as SPIFFE's, brings its own keys.
      if (config.nodeUse().isOpened()
          && List.of("SunX509", "PKIX")
              .contains(config.get("ssl.keymanager.algorithm", String.class))) {
        throw new SecuritySettingException(
            config.listener(),
            config.protocol() + " needs a certificate. Set " + KEYSTORE + " or " + KEY + ".");
      }
      return;
    }
    Password password =
        config.get(isSet(KEY_PASSWORD) ? KEY_PASSWORD : KEYSTORE_PASSWORD, Password.class);
    char[] characters = password == null ? null : password.value().toCharArray();
    boolean hasKey = false;
    try {
      for (String alias : Collections.list(store.aliases())) {
        if (store.getKey(alias, characters) instanceof PrivateKey key
            && store.getCertificate(alias) instanceof X509Certificate certificate) {
          hasKey = true;
          if (!matches(key, certificate)) {
            throw config.invalid(setting, "the private key does not belong to the certificate");
          }
          warnIfInvalid(setting, certificate);
        }
      }
    } catch (GeneralSecurityException e) {
      throw config.invalid(setting, e);
    }
    if (!hasKey) {
      throw config.invalid(setting, "it holds no private key. Is it a trust store?");
    }
  }

  /** A renewal that replaces only the certificate or only the key would fail every handshake. */
  private static boolean matches(PrivateKey key, X509Certificate certificate)
      throws GeneralSecurityException {
    String algorithm = SIGNATURES.get(certificate.getPublicKey().getAlgorithm());
    if (algorithm == null || key.getEncoded() == null) {
      return true;
    }
    if (!key.getAlgorithm().equals(certificate.getPublicKey().getAlgorithm())) {
      return false;
    }
    Signature signer = Signature.getInstance(algorithm);
    signer.initSign(key);
    Signature verifier = Signature.getInstance(algorithm);
    verifier.initVerify(certificate.getPublicKey());
    try {
      return verifier.verify(signer.sign());
    } catch (SignatureException differentKeySize) {
      return false;
    }
  }

  private void warnIfInvalid(String setting, X509Certificate certificate) {
    try {
      certificate.checkValidity();
    } catch (CertificateException e) {
      LOG.warn(
          "Listener {}: clients will reject the certificate in {}. It is valid from {} to {}.",
          config.listener(),
          setting,
          certificate.getNotBefore().toInstant(),
          certificate.getNotAfter().toInstant());
    }
  }

  private void checkEngine(SslFactory factory) throws SecuritySettingException {
    try {
      SSLEngine engine = factory.createSslEngine("localhost", 0);
      engine.beginHandshake();
    } catch (IOException | RuntimeException e) {
      throw config.invalid(
          config.nameOf("ssl.enabled.protocols") + " with " + config.nameOf("ssl.cipher.suites"),
          e);
    }
  }

  private String keySetting() {
    return isSet(KEY) || isSet(CHAIN) ? KEY : KEYSTORE;
  }

  private boolean isSet(String name) {
    return config.get(name, Object.class) != null;
  }
}
