package io.tidelog.objectstore;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import io.tidelog.objectstore.ProxyVariables.Route;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Authenticator;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.PasswordAuthentication;
import java.net.Proxy;
import java.net.Socket;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.util.Base64;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.http.SystemPropertyTlsKeyManagersProvider;
import software.amazon.awssdk.http.urlconnection.ProxyConfiguration;
import software.amazon.awssdk.http.urlconnection.UrlConnectionFactory;

/**
 * Creates the connections to a store, through its proxy and with the key stores that the SDK would
 * use. It exists because the SDK's own factory gives no access to the TLS sockets.
 */
@NullMarked
final class HttpConnections implements UrlConnectionFactory {
  private final ProxyConfiguration properties =
      ProxyConfiguration.builder().useEnvironmentVariablesValues(false).build();
  private final ProxyVariables variables = new ProxyVariables(System.getenv());

  /** The JDK reuses a connection only with the same authenticator. */
  private final Map<Route, Authenticator> logins = new ConcurrentHashMap<>();

  private final SSLSocketFactory tls;
  private final int timeoutMs;

  HttpConnections(long timeoutMs) throws IOException {
    this.timeoutMs = (int) Math.min(timeoutMs, Integer.MAX_VALUE);
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(SystemPropertyTlsKeyManagersProvider.create().keyManagers(), null, null);
      this.tls = new AbortableSockets(context.getSocketFactory());
    } catch (GeneralSecurityException e) {
      throw new IOException("Cannot set up TLS for the store: " + e.getMessage(), e);
    }
  }

  @Override
  public HttpURLConnection createConnection(URI uri) {
    HttpURLConnection connection;
    try {
      connection = open(uri);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    if (connection instanceof HttpsURLConnection https) {
      https.setSSLSocketFactory(tls);
    }
    connection.setConnectTimeout(timeoutMs);
    connection.setReadTimeout(timeoutMs);
    return connection;
  }

  private HttpURLConnection open(URI uri) throws IOException {
    Route route = routeTo(uri).orElse(null);
    if (route == null) {
      return (HttpURLConnection) uri.toURL().openConnection();
    }
    boolean hasLogin = route.proxy().type() == Proxy.Type.HTTP && !route.user().isEmpty();
    if (hasLogin) {
      // By default the JDK sends no password with CONNECT. It reads this at its first connection.
      System.getProperties().putIfAbsent("jdk.http.auth.tunneling.disabledSchemes", "");
    }
    HttpURLConnection connection = (HttpURLConnection) uri.toURL().openConnection(route.proxy());
    if (hasLogin && connection instanceof HttpsURLConnection) {
      // A header would pass through the tunnel, and give the password to the store.
      connection.setAuthenticator(logins.computeIfAbsent(route, HttpConnections::loginOf));
    } else if (hasLogin) {
      byte[] login = (route.user() + ":" + route.password()).getBytes(UTF_8);
      connection.addRequestProperty(
          "Proxy-Authorization", "Basic " + Base64.getEncoder().encodeToString(login));
    }
    return connection;
  }

  /** System properties come before variables. Empty leaves the choice to the JDK. */
  private Optional<Route> routeTo(URI uri) throws IOException {
    String host = uri.getHost().toLowerCase(Locale.ROOT);
    if (properties.nonProxyHosts().stream().anyMatch(host::matches)) {
      return Optional.empty();
    } else if (properties.host() != null) {
      return Optional.of(
          new Route(
              Proxy.Type.HTTP,
              properties.host(),
              properties.port(),
              requireNonNullElse(properties.username(), ""),
              requireNonNullElse(properties.password(), "")));
    }
    boolean hasProperty = System.getProperty(uri.getScheme() + ".proxyHost") != null;
    return hasProperty ? Optional.empty() : variables.routeTo(uri);
  }

  private static Authenticator loginOf(Route route) {
    return new Authenticator() {
      @Override
      protected @Nullable PasswordAuthentication getPasswordAuthentication() {
        return getRequestorType() == RequestorType.PROXY
            ? new PasswordAuthentication(route.user(), route.password().toCharArray())
            : null;
      }
    };
  }

  /**
   * Closing a TLS socket waits for a thread that is blocked in a write, for as long as SO_LINGER
   * allows. With 0, it makes that write fail instead.
   */
  private static final class AbortableSockets extends SSLSocketFactory {
    private final SSLSocketFactory sockets;

    AbortableSockets(SSLSocketFactory sockets) {
      this.sockets = sockets;
    }

    private static Socket abortable(Socket socket) throws IOException {
      socket.setSoLinger(true, 0);
      return socket;
    }

    @Override
    public Socket createSocket(Socket plain, String host, int port, boolean closesPlain)
        throws IOException {
      return sockets.createSocket(abortable(plain), host, port, closesPlain);
    }

    @Override
    public Socket createSocket() throws IOException {
      return abortable(sockets.createSocket());
    }

    @Override
    public Socket createSocket(String host, int port) throws IOException {
      return abortable(sockets.createSocket(host, port));
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress local, int localPort)
        throws IOException {
      return abortable(sockets.createSocket(host, port, local, localPort));
    }

    @Override
    public Socket createSocket(InetAddress host, int port) throws IOException {
      return abortable(sockets.createSocket(host, port));
    }

    @Override
    public Socket createSocket(InetAddress host, int port, InetAddress local, int localPort)
        throws IOException {
      return abortable(sockets.createSocket(host, port, local, localPort));
    }

    @Override
    public String[] getDefaultCipherSuites() {
      return sockets.getDefaultCipherSuites();
    }

    @Override
    public String[] getSupportedCipherSuites() {
      return sockets.getSupportedCipherSuites();
    }
  }
}
