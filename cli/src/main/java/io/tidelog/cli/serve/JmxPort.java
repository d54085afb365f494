package io.tidelog.cli.serve;

import io.tidelog.broker.StartupError;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.config.Printable;
import java.io.Closeable;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.rmi.registry.LocateRegistry;
import java.rmi.registry.Registry;
import java.rmi.server.RMIServerSocketFactory;
import java.rmi.server.UnicastRemoteObject;
import java.util.Map;
import java.util.Set;
import javax.management.MBeanServer;
import javax.management.remote.JMXServiceURL;
import javax.management.remote.rmi.RMIConnectorServer;
import javax.management.remote.rmi.RMIJRMPServerImpl;
import org.jspecify.annotations.Nullable;

/**
 * The port that JMX_PORT asks for when no option says how to protect it. Like Kafka's, it has no
 * login. So it only reads, and on a secured node it is open only on loopback.
 */
final class JmxPort implements Closeable {
  private static final String HOST_NAME = "java.rmi.server.hostname";

  /** What the arguments of a read consist of. Other classes are not deserialized. */
  private static final String ARGUMENTS =
      "maxdepth=20;maxarray=100000;java.lang.*;java.util.HashSet;java.util.Map$Entry;java.util.Vector;java.rmi.MarshalledObject;java.rmi.dgc.*;java.rmi.server.*;javax.security.auth.Subject;!javax.management.BadAttributeValueExpException;javax.management.*;!*";

  /** The last two are the connector's own. */
  private static final Set<String> READS =
      Set.of(
          "queryNames",
          "queryMBeans",
          "getObjectInstance",
          "getMBeanInfo",
          "getAttribute",
          "getAttributes",
          "getDomains",
          "getDefaultDomain",
          "getMBeanCount",
          "isRegistered",
          "isInstanceOf",
          "addNotificationListener",
          "removeNotificationListener",
          "getClassLoaderFor",
          "getClassLoaderRepository");

  private final Registry registry;
  private final RMIConnectorServer connector;
  private final String description;

  /** RMI shares a port between objects whose factories are equal. */
  private record Sockets(@Nullable InetAddress address) implements RMIServerSocketFactory {
    @Override
    public ServerSocket createServerSocket(int port) throws IOException {
      return new ServerSocket(port, 0, address);
    }
  }

  private JmxPort(int port, Sockets sockets, String description) throws IOException {
    this.description = description;
    Map<String, String> filters =
        Map.of(
            RMIConnectorServer.CREDENTIALS_FILTER_PATTERN,
            "java.lang.String;!*",
            RMIConnectorServer.SERIAL_FILTER_PATTERN,
            ARGUMENTS);
    registry = LocateRegistry.createRegistry(port, null, sockets);
    RMIJRMPServerImpl server = new RMIJRMPServerImpl(port, null, sockets, filters);
    connector =
        new RMIConnectorServer(
            new JMXServiceURL("rmi", "localhost", port), filters, server, readOnly());
    connector.start();
    registry.rebind("jmxrmi", server.toStub());
  }

  /**
   * @param host the address that the user's own options name, if any
   * @throws CommandException if the port is invalid or in use
   */
  static JmxPort open(String port, @Nullable String host, boolean isSecured) {
    if (!port.matches("[1-9][0-9]{0,4}") || Integer.parseInt(port) > 0xffff) {
      throw CommandException.usage(
          ServeSettings.withCode(
              StartupError.INVALID_SETTING,
              "JMX_PORT is \"" + Printable.of(port) + "\", expected a number from 1 to 65535"));
    }
    boolean isConfined = host == null && isSecured;
    String bound = isConfined ? "127.0.0.1" : host;
    try {
      InetAddress address = bound == null ? null : InetAddress.getByName(bound);
      if (address != null && address.isLoopbackAddress()) {
        System.setProperty(HOST_NAME, address.getHostAddress()); // Clients connect there next.
      }
      return new JmxPort(
          Integer.parseInt(port),
          new Sockets(address),
          "JMX port %s is open on %s for reading, without a login and without TLS.%s"
              .formatted(
                  port,
                  bound == null ? "all addresses" : bound,
                  isConfined
                      ? " This node is secured, so other hosts need a login: set com.sun.management.jmxremote.password.file and access.file in KAFKA_OPTS."
                      : ""));
    } catch (IOException e) {
      throw ServedConsole.cannotListen(
          new IOException(
              "Cannot open JMX port "
                  + port
                  + ": "
                  + (e.getCause() == null ? e : e.getCause()).getMessage(),
              e));
    }
  }

  private static MBeanServer readOnly() {
    MBeanServer all = ManagementFactory.getPlatformMBeanServer();
    return (MBeanServer)
        Proxy.newProxyInstance(
            JmxPort.class.getClassLoader(),
            new Class<?>[] {MBeanServer.class},
            (proxy, method, arguments) -> {
              if (!READS.contains(method.getName()) && method.getDeclaringClass() != Object.class) {
                throw new SecurityException(
                    "This JMX port has no login, so it only reads. Give it a login for more.");
              }
              try {
                return method.invoke(all, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }

  /** One sentence for the log. */
  String describe() {
    return description;
  }

  @Override
  public void close() throws IOException {
    connector.stop();
    UnicastRemoteObject.unexportObject(registry, true);
  }
}
