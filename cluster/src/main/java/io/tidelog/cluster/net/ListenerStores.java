package io.tidelog.cluster.net;

import java.security.KeyStore;
import java.util.Map;
import java.util.Set;
import javax.net.ssl.SSLEngine;
import org.apache.kafka.common.security.auth.SslEngineFactory;

/**
 * Makes Kafka's client channels use the current stores of this node's listener. Incoming and
 * outgoing connections then change certificates together. Kafka creates it by reflection.
 */
public final class ListenerStores implements SslEngineFactory {
  /** The config whose value is the {@link Engines}. */
  static final String CONFIG = "tidelog-tls-engines";

  interface Engines {
    SSLEngine to(String host, int port);
  }

  private Engines engines;

  public ListenerStores() {}

  @Override
  public void configure(Map<String, ?> configs) {
    engines = (Engines) configs.get(CONFIG);
  }

  @Override
  public SSLEngine createClientSslEngine(String host, int port, String endpointIdentification) {
    return engines.to(host, port);
  }

  @Override
  public SSLEngine createServerSslEngine(String host, int port) {
    throw new UnsupportedOperationException("Only outgoing connections use this factory");
  }

  @Override
  public boolean shouldBeRebuilt(Map<String, Object> configs) {
    return false;
  }

  @Override
  public Set<String> reconfigurableConfigs() {
    return Set.of();
  }

  @Override
  public KeyStore keystore() {
    return null;
  }

  @Override
  public KeyStore truststore() {
    return null;
  }

  @Override
  public void close() {}
}
