package io.tidelog.security.auth;

import java.security.Provider;
import java.security.Security;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.CallbackHandler;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.sasl.SaslException;
import javax.security.sasl.SaslServer;
import javax.security.sasl.SaslServerFactory;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;

/**
 * The security provider through which Kafka's authenticator gets a {@link GuardedServer}. Providers
 * are JVM-wide, and an application that embeds the broker may have registered those of another copy
 * of Kafka. So this one takes the first place while its listener is open, offers no client, and
 * responds only to a {@link Ticket}. All other callers get the provider that they would get without
 * it.
 */
final class SaslServers extends Provider implements AutoCloseable {
  private static final long serialVersionUID = 1L;

  /** Kafka's authenticator passes this to the providers in place of a callback handler. */
  record Ticket(GuardedServer server) implements AuthenticateCallbackHandler {
    @Override
    public void handle(Callback[] callbacks) throws UnsupportedCallbackException {
      throw new UnsupportedCallbackException(callbacks[0]);
    }

    @Override
    public void configure(Map<String, ?> configs, String name, List<AppConfigurationEntry> jaas) {}

    @Override
    public void close() {}
  }

  private SaslServers(String name, Collection<String> mechanisms) {
    super(name, "1", "The SASL servers of a Tidelog listener");
    for (String mechanism : mechanisms) {
      putService(
          new Service(this, "SaslServerFactory", mechanism, Factory.class.getName(), null, null) {
            @Override
            public Object newInstance(Object parameter) {
              return new Factory();
            }
          });
    }
  }

  /** Call it after the listener's login modules have installed their providers. */
  static SaslServers install(Collection<String> mechanisms) {
    for (int number = 1; ; number++) {
      String name = "Tidelog-SASL-" + number;
      if (Security.getProvider(name) == null) {
        SaslServers provider = new SaslServers(name, mechanisms);
        // Another broker may have taken the name meanwhile.
        if (Security.insertProviderAt(provider, 1) != -1) {
          return provider;
        }
      }
    }
  }

  @Override
  public void close() {
    Security.removeProvider(getName());
  }

  private static final class Factory implements SaslServerFactory {
    @Override
    public SaslServer createSaslServer(
        String mechanism,
        String protocol,
        String host,
        Map<String, ?> properties,
        CallbackHandler handler)
        throws SaslException {
      if (!(handler instanceof Ticket ticket)) {
        return null;
      }
      ticket.server().open(host);
      return ticket.server();
    }

    @Override
    public String[] getMechanismNames(Map<String, ?> properties) {
      return new String[0];
    }
  }
}
