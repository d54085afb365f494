package io.tidelog.security.auth;

import io.tidelog.net.Authenticator;
import io.tidelog.net.ListenerSecurity;
import io.tidelog.net.RejectedLogins;
import io.tidelog.protocol.Peer;
import java.net.InetAddress;
import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.PlaintextAuthenticationContext;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.security.auth.SslAuthenticationContext;
import org.apache.kafka.image.MetadataImage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The certificates, mechanisms and principal builder of one listener. */
final class SecureListener implements ListenerSecurity, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SecureListener.class);

  private final SecurityProtocol protocol;
  private final Limits limits;
  private final Workers workers;
  private final Map<String, SaslMechanism> mechanisms = new LinkedHashMap<>();
  private volatile ListenerConfig config;
  private Principals principals;

  /** Null without TLS. */
  private TlsContext tls;

  /** Null without SASL. */
  private SaslServers provider;

  private SecureListener(ListenerConfig config, Workers workers) {
    this.config = config;
    this.protocol = config.protocol();
    this.workers = workers;
    this.limits =
        new Limits(
            config.get("sasl.server.max.receive.size", Integer.class),
            config.get(ListenerConfig.LOGIN_TIMEOUT_MS, Long.class),
            config.get(ListenerConfig.FAILURE_DELAY_MS, Integer.class));
  }

  static SecureListener open(
      ListenerConfig config, Workers workers, Supplier<MetadataImage> image, InstantSource clock)
      throws SecuritySettingException {
    SecureListener listener = new SecureListener(config, workers);
    try {
      if (listener.usesTls()) {
        listener.tls = new TlsContext(config);
        if (config.nodeUse().isOpened()) {
          listener.warnAboutClientAuth();
        }
      }
      if (listener.usesSasl()) {
        listener.openMechanisms(image, clock);
      }
      listener.principals =
          new Principals(config, listener.mechanisms.containsKey(SaslMechanism.GSSAPI));
      return listener;
    } catch (SecuritySettingException | RuntimeException e) {
      listener.close();
      throw e;
    }
  }

  private void openMechanisms(Supplier<MetadataImage> image, InstantSource clock)
      throws SecuritySettingException {
    List<?> names = config.get(SaslMechanism.ENABLED, List.class);
    if (names.isEmpty()) {
      throw config.invalid(config.nameOf(SaslMechanism.ENABLED), "it names no mechanism");
    }
    for (Object name : names) {
      mechanisms.put((String) name, SaslMechanism.open((String) name, config, image, clock));
    }
    provider = SaslServers.install(mechanisms.keySet());
  }

  private void warnAboutClientAuth() {
    String brokerWide = config.brokerWide(ListenerConfig.CLIENT_AUTH);
    if (usesSasl()
        && !config.isOverridden(ListenerConfig.CLIENT_AUTH)
        && brokerWide != null
        && !brokerWide.equals("none")) {
      LOG.warn(
          "Listener {} does not ask for client certificates. As in Kafka, ssl.client.auth applies only to SSL listeners; for SASL_SSL, set {}.",
          config.listener(),
          config.prefixed(ListenerConfig.CLIENT_AUTH));
    }
    if (!clientAuth().equals("none")
        && config.get(TlsLoader.TRUSTSTORE, String.class) == null
        && config.get("ssl.truststore.certificates", Object.class) == null) {
      LOG.warn(
          "Listener {} has no {}, so it trusts client certificates from every authority that the JDK trusts.",
          config.listener(),
          TlsLoader.TRUSTSTORE);
    }
  }

  ListenerConfig config() {
    return config;
  }

  /** Whether every client must prove who it is. */
  boolean authenticatesClients() {
    return usesSasl() || (usesTls() && clientAuth().equals("required"));
  }

  /** The security settings that differ from the current ones. */
  Set<String> changedIn(ListenerConfig next) {
    Map<String, Object> before = config.values();
    Map<String, Object> after = next.values();
    Set<String> names = new TreeSet<>(before.keySet());
    names.addAll(after.keySet());
    names.removeIf(name ->
        Objects.equals(before.get(name), after.get(name))
            || !Authentication.isSecuritySetting(name, true));
    return names;
  }

  /** Checks a dynamic config before it is stored. Only the stores may change. */
  void validate(ListenerConfig next) throws SecuritySettingException {
    Set<String> changed = changedIn(next);
    boolean changesStores = changed.removeAll(SslConfigs.RECONFIGURABLE_CONFIGS);
    if (!changed.isEmpty()) {
      throw new SecuritySettingException(
          config.listener(),
          "%s cannot change while the broker runs. Edit the settings file and restart."
              .formatted(String.join(", ", changed)));
    }
    if (changesStores && tls != null) {
      tls.validate(next);
    }
  }

  /** Applies a dynamic config that was validated. */
  void reconfigure(ListenerConfig next) {
    if (tls != null && !changedIn(next).isEmpty()) {
      tls.use(next);
    }
    config = next;
  }

  @Override
  public SecurityProtocol protocol() {
    return protocol;
  }

  @Override
  public Limits limits() {
    return limits;
  }

  @Override
  public RejectedLogins rejectedLogins() {
    return workers.rejectedLogins();
  }

  @Override
  public StepRunner handshakeWorkers() {
    return workers.handshakes();
  }

  @Override
  public StepRunner loginWorkers() {
    return workers.logins();
  }

  @Override
  public SSLEngine newEngine(Peer peer) {
    return tls.newEngine(peer);
  }

  void checkBetweenNodes() throws SecuritySettingException {
    if (tls != null) {
      tls.checkBetweenNodes();
    }
  }

  List<X509Certificate> certificates() {
    return tls == null ? List.of() : tls.certificates();
  }

  SSLEngine newClientEngine(String host, int port) {
    return tls.newClientEngine(host, port);
  }

  @Override
  public KafkaPrincipal principal(Peer peer, SSLSession session) {
    InetAddress client = peer.remote().getAddress();
    return principals.build(
        session == null
            ? new PlaintextAuthenticationContext(client, peer.listenerName())
            : new SslAuthenticationContext(session, client, peer.listenerName()));
  }

  @Override
  public Authenticator newAuthenticator(Peer peer, SSLSession session) {
    return new SaslAuthenticator(mechanisms, principals, peer, session);
  }

  @Override
  public void close() {
    if (provider != null) {
      provider.close();
      provider = null; // Another listener may get its name.
    }
    mechanisms.values().forEach(SaslMechanism::close);
    if (tls != null) {
      tls.close();
    }
  }

  private String clientAuth() {
    return config.get(ListenerConfig.CLIENT_AUTH, String.class);
  }

  private boolean usesTls() {
    return protocol == SecurityProtocol.SSL || protocol == SecurityProtocol.SASL_SSL;
  }

  private boolean usesSasl() {
    return protocol == SecurityProtocol.SASL_PLAINTEXT || protocol == SecurityProtocol.SASL_SSL;
  }
}
