package io.tidelog.embedded.isolated;

import java.security.Provider;
import java.security.Security;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import javax.security.auth.callback.CallbackHandler;
import javax.security.sasl.SaslException;
import javax.security.sasl.SaslServer;
import javax.security.sasl.SaslServerFactory;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.apache.kafka.common.security.oauthbearer.internals.OAuthBearerSaslServer;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kafka.common.security.plain.internals.PlainSaslServer;
import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.apache.kafka.common.security.scram.internals.ScramSaslServer;

/**
 * Keeps the SASL mechanisms of the broker's Kafka apart from those of the user's.
 *
 * <p>Kafka's login modules register security providers under fixed, JVM-wide names. The copy that
 * loads first would serve both sides, with callback classes that the other side does not know. So
 * the broker's copy gives up those names, and this provider serves only the broker.
 */
final class SaslIsolation extends Provider {
  private static final long serialVersionUID = 1L;
  private static final ClassLoader ISOLATED = SaslIsolation.class.getClassLoader();

  private static boolean isInstalled;

  private SaslIsolation() {
    // Each copy of this artifact in a JVM needs a name of its own.
    super(
        "Tidelog embedded " + Integer.toHexString(System.identityHashCode(ISOLATED)),
        "1.0",
        "SASL servers for the embedded broker only");
    add("PLAIN", PlainSaslServer.PlainSaslServerFactory::new);
    add("SCRAM-SHA-256", ScramSaslServer.ScramSaslServerFactory::new);
    add("SCRAM-SHA-512", ScramSaslServer.ScramSaslServerFactory::new);
    add("OAUTHBEARER", OAuthBearerSaslServer.OAuthBearerSaslServerFactory::new);
  }

  /** Call it before the broker's Kafka first uses a login module. */
  @SuppressWarnings("LockOnNonEnclosingClassLiteral")
  static synchronized void install() {
    if (isInstalled) {
      return;
    }
    // Security's own lock: no client can try to register while the broker's copy holds the names.
    synchronized (Security.class) {
      List.of(PlainLoginModule.class, ScramLoginModule.class, OAuthBearerLoginModule.class)
          .forEach(SaslIsolation::initialize);
      for (Provider provider : Security.getProviders()) {
        if (provider.getClass().getClassLoader() == ISOLATED) {
          Security.removeProvider(provider.getName());
        }
      }
      Security.insertProviderAt(new SaslIsolation(), 1);
    }
    isInstalled = true;
  }

  private static void initialize(Class<?> loginModule) {
    try {
      Class.forName(loginModule.getName(), true, ISOLATED);
    } catch (ClassNotFoundException e) {
      throw new LinkageError(loginModule.getName(), e);
    }
  }

  private void add(String mechanism, Supplier<SaslServerFactory> factory) {
    putService(
        new Service(this, "SaslServerFactory", mechanism, ForBroker.class.getName(), null, null) {
          @Override
          public Object newInstance(Object parameter) {
            return new ForBroker(factory.get());
          }
        });
  }

  /** Returns null to anybody but the broker, so that the JDK asks the next provider. */
  private record ForBroker(SaslServerFactory factory) implements SaslServerFactory {
    @Override
    public SaslServer createSaslServer(
        String mechanism,
        String protocol,
        String serverName,
        Map<String, ?> properties,
        CallbackHandler handler)
        throws SaslException {
      return handler != null && handler.getClass().getClassLoader() == ISOLATED
          ? factory.createSaslServer(mechanism, protocol, serverName, properties, handler)
          : null;
    }

    @Override
    public String[] getMechanismNames(Map<String, ?> properties) {
      return factory.getMechanismNames(properties);
    }
  }
}
