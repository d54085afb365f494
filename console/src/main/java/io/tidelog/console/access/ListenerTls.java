package io.tidelog.console.access;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsParameters;
import io.tidelog.net.ListenerSecurity;
import io.tidelog.protocol.Peer;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLContextSpi;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLServerSocketFactory;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;

/**
 * Gives the HTTPS server the TLS engines of a broker's listener, and so its certificates, their
 * reloading, its protocols and its demand for client certificates.
 */
public final class ListenerTls extends HttpsConfigurator {
  private final Engines engines;

  public ListenerTls(String listenerName, ListenerSecurity listener) {
    this(new Engines(listenerName, listener));
  }

  private ListenerTls(Engines engines) {
    super(new SSLContext(engines, null, "TLS") {});
    this.engines = engines;
  }

  public boolean requiresClientCertificate() {
    return engines.engineCreateSSLEngine().getNeedClientAuth();
  }

  /** Without this, the server would replace the engine's parameters with defaults. */
  @Override
  public void configure(HttpsParameters parameters) {
    parameters.setSSLParameters(engines.engineCreateSSLEngine().getSSLParameters());
  }

  /** The HTTPS server asks its context for nothing but engines. */
  private static final class Engines extends SSLContextSpi {
    private final String listenerName;
    private final ListenerSecurity listener;

    Engines(String listenerName, ListenerSecurity listener) {
      this.listenerName = listenerName;
      this.listener = listener;
    }

    @Override
    protected SSLEngine engineCreateSSLEngine() {
      // The peer's address is only a hint for the session cache of a client.
      InetSocketAddress any = new InetSocketAddress(0);
      return listener.newEngine(new Peer("console", any, any, listenerName));
    }

    @Override
    protected SSLEngine engineCreateSSLEngine(String host, int port) {
      return engineCreateSSLEngine();
    }

    @Override
    protected void engineInit(KeyManager[] keys, TrustManager[] trust, SecureRandom random) {
      throw new UnsupportedOperationException();
    }

    @Override
    protected SSLSocketFactory engineGetSocketFactory() {
      throw new UnsupportedOperationException();
    }

    @Override
    protected SSLServerSocketFactory engineGetServerSocketFactory() {
      throw new UnsupportedOperationException();
    }

    @Override
    protected SSLSessionContext engineGetServerSessionContext() {
      throw new UnsupportedOperationException();
    }

    @Override
    protected SSLSessionContext engineGetClientSessionContext() {
      throw new UnsupportedOperationException();
    }
  }
}
