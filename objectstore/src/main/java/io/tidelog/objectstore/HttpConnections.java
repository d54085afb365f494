package io.tidelog.objectstore;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.util.Base64;
import java.util.Locale;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.NullMarked;
import software.amazon.awssdk.http.SystemPropertyTlsKeyManagersProvider;
import software.amazon.awssdk.http.urlconnection.ProxyConfiguration;
import software.amazon.awssdk.http.urlconnection.UrlConnectionFactory;
import software.amazon.awssdk.utils.StringUtils;

/**
 * Creates the connections to a store, with the proxy and the key stores that the SDK would use. It
 * exists because the SDK's own factory gives no access to the TLS sockets.
 */
@NullMarked
final class HttpConnections implements UrlConnectionFactory {
  private final ProxyConfiguration proxy = ProxyConfiguration.builder().build();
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
    String host = uri.getHost().toLowerCase(Locale.ROOT);
    if (proxy.host() == null || proxy.nonProxyHosts().stream().anyMatch(host::matches)) {
      return (HttpURLConnection) uri.toURL().openConnection();
    }
    InetSocketAddress address = InetSocketAddress.createUnresolved(proxy.host(), proxy.port());
    HttpURLConnection connection =
        (HttpURLConnection) uri.toURL().openConnection(new Proxy(Proxy.Type.HTTP, address));
    if (!StringUtils.isEmpty(proxy.username()) && !StringUtils.isEmpty(proxy.password())) {
      byte[] login = (proxy.username() + ":" + proxy.password()).getBytes(UTF_8);
      connection.addRequestProperty(
          "Proxy-Authorization", "Basic " + Base64.getEncoder().encodeToString(login));
    }
    return connection;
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
