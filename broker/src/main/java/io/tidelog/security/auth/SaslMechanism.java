package io.tidelog.security.auth;

import java.time.InstantSource;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.security.auth.Subject;
import javax.security.auth.callback.CallbackHandler;
import javax.security.auth.login.LoginException;
import javax.security.sasl.Sasl;
import javax.security.sasl.SaslException;
import javax.security.sasl.SaslServer;
import javax.security.sasl.SaslServerFactory;
import org.apache.kafka.common.internals.SecurityManagerCompatibility;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.authenticator.DefaultLogin;
import org.apache.kafka.common.security.authenticator.LoginManager;
import org.apache.kafka.common.security.authenticator.SaslClientAuthenticator;
import org.apache.kafka.common.security.authenticator.SaslServerCallbackHandler;
import org.apache.kafka.common.security.kerberos.KerberosLogin;
import org.apache.kafka.common.security.kerberos.KerberosName;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.internals.OAuthBearerSaslServer.OAuthBearerSaslServerFactory;
import org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kafka.common.security.plain.internals.PlainSaslServer.PlainSaslServerFactory;
import org.apache.kafka.common.security.plain.internals.PlainServerCallbackHandler;
import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.security.scram.internals.ScramSaslServer.ScramSaslServerFactory;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.image.MetadataImage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One SASL mechanism of one listener: its callback handler, and a server for each login.
 *
 * <p>Kafka's own login modules are never run, and their servers come straight from Kafka's
 * factories. Running one would register Kafka's JVM-wide SASL providers, which would hand this copy
 * of Kafka's classes to an application that embeds the broker, or the reverse.
 */
final class SaslMechanism implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SaslMechanism.class);

  static final String GSSAPI = "GSSAPI";
  static final String OAUTHBEARER = "OAUTHBEARER";
  static final String ENABLED = "sasl.enabled.mechanisms";

  /** Kafka counts a session in nanoseconds, which overflow after 292 years. */
  static final long LONGEST_SESSION_MS = TimeUnit.DAYS.toMillis(36_500);

  private static final String PLAIN = "PLAIN";
  private static final String HANDLER = "sasl.server.callback.handler.class";

  /** A class literal does not initialize its class. */
  private static final Set<String> KAFKA_MODULES =
      Set.of(
          PlainLoginModule.class.getName(),
          ScramLoginModule.class.getName(),
          OAuthBearerLoginModule.class.getName());

  private final String name;
  private final ListenerConfig config;
  private final Map<String, Object> values;
  private final InstantSource clock;
  private final long maxSessionMs;

  /** Null for GSSAPI and custom mechanisms. */
  private final SaslServerFactory kafkaFactory;

  private AuthenticateCallbackHandler handler;

  /** Null unless JAAS names a login module that is not Kafka's. */
  private LoginManager login;

  private SaslMechanism(String name, ListenerConfig config, InstantSource brokerClock) {
    this.name = name;
    this.config = config;
    this.values = config.values();
    // The broker dates delegation tokens; other servers date all other credentials.
    this.clock = ScramMechanism.isScram(name) ? brokerClock : InstantSource.system();
    this.maxSessionMs =
        Math.min(LONGEST_SESSION_MS, config.get(name, "connections.max.reauth.ms", Long.class));
    this.kafkaFactory =
        switch (name) {
          case PLAIN -> new PlainSaslServerFactory();
          case OAUTHBEARER -> new OAuthBearerSaslServerFactory();
          default -> ScramMechanism.isScram(name) ? new ScramSaslServerFactory() : null;
        };
  }

  static SaslMechanism open(
      String name, ListenerConfig config, Supplier<MetadataImage> image, InstantSource clock)
      throws SecuritySettingException {
    String upper = name.toUpperCase(Locale.ROOT);
    if (!upper.equals(name)
        && (ScramMechanism.isScram(upper) || Set.of(PLAIN, OAUTHBEARER, GSSAPI).contains(upper))) {
      throw config.invalid(
          config.nameOf(ENABLED), "mechanism names are upper case. Write " + upper + ".");
    }
    SaslMechanism mechanism = new SaslMechanism(name, config, clock);
    try {
      Jaas jaas = Jaas.load(config, name);
      mechanism.logIn(jaas);
      mechanism.configureHandler(jaas, image);
      mechanism.checkServer(jaas);
      return mechanism;
    } catch (SecuritySettingException | RuntimeException e) {
      mechanism.close();
      throw e;
    }
  }

  String name() {
    return name;
  }

  /** The clock by which this mechanism's credentials expire. */
  InstantSource clock() {
    return clock;
  }

  /** Not positive if only a credential's expiry ends a session. */
  long maxSessionMs() {
    return maxSessionMs;
  }

  Subject subject() {
    return login == null ? new Subject() : login.subject();
  }

  @Override
  public void close() {
    if (handler != null) {
      Utils.closeQuietly(handler::close, "the callback handler of " + name);
    }
    if (login != null) {
      login.release();
    }
  }

  private void logIn(Jaas jaas) throws SecuritySettingException {
    if (jaas.context() == null) {
      if (kafkaFactory == null) {
        throw missing(jaas);
      }
      return;
    }
    if (kafkaFactory != null
        && jaas.entries().stream()
            .allMatch(entry -> KAFKA_MODULES.contains(entry.getLoginModuleName()))) {
      return;
    }
    try {
      login =
          LoginManager.acquireLoginManager(
              jaas.context(),
              name,
              name.equals(GSSAPI) ? KerberosLogin.class : DefaultLogin.class,
              values);
    } catch (LoginException | RuntimeException e) {
      throw config.invalid(jaas.source(), e);
    }
  }

  private SecuritySettingException missing(Jaas jaas) {
    return new SecuritySettingException(
        config.listener(),
        "mechanism %s in %s has no JAAS configuration. Set %s, or choose from PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER and GSSAPI."
            .formatted(name, config.nameOf(ENABLED), jaas.source()));
  }

  private void configureHandler(Jaas jaas, Supplier<MetadataImage> image)
      throws SecuritySettingException {
    Class<?> custom = config.get(ListenerName.saslMechanismPrefix(name) + HANDLER, Class.class);
    if (custom == null && config.get(HANDLER, Class.class) != null) {
      LOG.warn(
          "Listener {} ignores {} for {}. As in Kafka, the setting must be named {}.",
          config.listener(),
          config.nameOf(HANDLER),
          name,
          config.prefixed(name, HANDLER));
    }
    try {
      handler =
          custom == null || custom == OAuthBearerValidatorCallbackHandler.class
              ? defaultHandler(jaas, image)
              : Utils.newInstance(custom.asSubclass(AuthenticateCallbackHandler.class));
      handler.configure(values, name, jaas.entries());
    } catch (ClassCastException e) {
      throw config.invalid(
          config.prefixed(name, HANDLER),
          "it is not an AuthenticateCallbackHandler, or it failed: " + e.getMessage());
    } catch (RuntimeException e) {
      boolean isCustom = custom != null && !(handler instanceof SignedTokens);
      throw config.invalid(isCustom ? config.prefixed(name, HANDLER) : name, e);
    }
    if (handler instanceof OAuthBearerUnsecuredValidatorCallbackHandler) {
      LOG.warn(
          "INSECURE: listener {} accepts unsigned OAUTHBEARER tokens, so any client can log in as any user. Remove {} and set {}.",
          config.listener(),
          config.prefixed(name, HANDLER),
          SignedTokens.JWKS_URL);
    }
  }

  private AuthenticateCallbackHandler defaultHandler(Jaas jaas, Supplier<MetadataImage> image)
      throws SecuritySettingException {
    if (ScramMechanism.isScram(name)) {
      return new ScramCredentials(config, name, image, clock);
    }
    if (name.equals(OAUTHBEARER)) {
      if (config.get(name, SignedTokens.JWKS_URL, String.class) == null
          && !SignedTokens.hasCustomValidator(config, name)) {
        throw new SecuritySettingException(
            config.listener(),
            "OAUTHBEARER needs %s to verify signatures. To accept unsigned tokens in a test, set %s=%s."
                .formatted(
                    SignedTokens.JWKS_URL,
                    config.prefixed(name, HANDLER),
                    OAuthBearerUnsecuredValidatorCallbackHandler.class.getName()));
      }
      return new SignedTokens();
    }
    if (name.equals(PLAIN)) {
      checkPlainUsers(jaas);
      return new PlainServerCallbackHandler();
    }
    return new SaslServerCallbackHandler();
  }

  private void checkPlainUsers(Jaas jaas) throws SecuritySettingException {
    if (jaas.context() == null) {
      throw missing(jaas);
    }
    boolean hasUsers =
        jaas.entries().stream()
            .filter(entry -> entry.getLoginModuleName().equals(PlainLoginModule.class.getName()))
            .flatMap(entry -> entry.getOptions().keySet().stream())
            .anyMatch(option -> option != null && option.startsWith("user_"));
    if (!hasUsers && login == null) {
      LOG.warn(
          "Listener {}: nobody can log in with PLAIN, because {} has no PlainLoginModule with user_NAME=\"PASSWORD\" options.",
          config.listener(),
          jaas.source());
    }
  }

  /** Finds a missing provider or service key now, and not at the first login. */
  private void checkServer(Jaas jaas) throws SecuritySettingException {
    try {
      newServer("localhost", _ -> {}, _ -> {}).dispose();
    } catch (SaslException | RuntimeException e) {
      throw config.invalid(jaas.source(), e);
    }
  }

  /**
   * @param rejections receives the reason why a signed token is rejected
   * @param revocation receives the check whether a stored user or token has been deleted
   */
  SaslServer newServer(
      String host, Consumer<String> rejections, Consumer<BooleanSupplier> revocation)
      throws SaslException {
    CallbackHandler callbacks =
        switch (handler) {
          case SignedTokens tokens -> tokens.reportingTo(rejections);
          case ScramCredentials stored -> stored.reportingTo(revocation);
          default -> handler;
        };
    SaslServer server = login == null ? null : providedServer(host, callbacks);
    // A provider with Kafka's classes may belong to another class loader.
    if (kafkaFactory != null
        && (server == null || server.getClass().getName().startsWith("org.apache.kafka."))) {
      server = kafkaFactory.createSaslServer(name, "kafka", host, values, callbacks);
    }
    if (server == null) {
      throw new SaslException("no security provider implements the mechanism " + name);
    }
    return server;
  }

  private SaslServer providedServer(String host, CallbackHandler callbacks) throws SaslException {
    Callable<SaslServer> create;
    if (name.equals(GSSAPI)) {
      KerberosName service =
          KerberosName.parse(SaslClientAuthenticator.firstPrincipal(login.subject()));
      create =
          () ->
              Sasl.createSaslServer(
                  name, service.serviceName(), service.hostName(), values, callbacks);
    } else {
      create = () -> Sasl.createSaslServer(name, "kafka", host, values, callbacks);
    }
    try {
      return SecurityManagerCompatibility.get().callAs(login.subject(), create);
    } catch (CompletionException e) {
      throw new SaslException(SecuritySettingException.describe(e), e);
    }
  }
}
