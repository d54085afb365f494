package io.tidelog.cli.serve;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.node.BrokerInternals;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.config.Build;
import io.tidelog.config.ClusterSettings;
import io.tidelog.console.metrics.MBeans;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The MBeans and the JMX port of {@code tidelog serve}. Unless wanted, it loads none of JMX. */
final class ServedJmx implements AutoCloseable {
  private static final String SETTING = "tidelog.jmx.enable";

  /** Set by the launcher. Asking the JVM for its options would slow startup. */
  private static final String HAS_AGENT = "tidelog.agent";

  /** Set by Kafka's scripts if the user's own options do not say how to protect the port. */
  private static final String OWN_PORT = "tidelog.jmx.port";

  private static final String JDK = "com.sun.management.jmxremote";
  private static final String JDK_FILE = "com.sun.management.config.file";

  private final Logger log = LoggerFactory.getLogger(Serving.class);
  private final boolean isOn;
  private final int nodeId;
  private @Nullable JmxPort port;
  private @Nullable MBeans beans;

  /**
   * Opens the port, so that a mistake is reported before the broker starts.
   *
   * @throws CommandException if it cannot be opened
   */
  ServedJmx(BrokerSettings settings) {
    String wanted = settings.explicit().getOrDefault(SETTING, "auto");
    isOn = wanted.equals("auto") ? isWatched() : wanted.equals("true");
    nodeId = settings.nodeId().orElse(1);
    if (isOn || ClusterSettings.isCluster(settings.explicit())) {
      MBeans.hideThoseOfMetadataLog();
    }
    Properties ofJdk = optionsOfJdk(System.getProperties());
    if (ofJdk.getProperty(JDK + ".port") != null) {
      describePortOfJdk(ofJdk);
    } else if (System.getProperty(OWN_PORT) != null && asksForProtection(System.getProperties())) {
      log.warn(
          "JMX port {} stays closed, because a file of JVM options sets its protection. Name that file in KAFKA_JMX_OPTS.",
          System.getProperty(OWN_PORT));
    } else if (System.getProperty(OWN_PORT) != null) {
      port =
          JmxPort.open(
              System.getProperty(OWN_PORT),
              System.getProperty(JDK + ".host"),
              BrokerInternals.isSecured(settings));
      log.warn(port.describe());
    }
  }

  /** The scripts cannot see options in files, and the node's own port would ignore a login. */
  static boolean asksForProtection(Properties options) {
    Set<String> harmless = Set.of(JDK + ".host", JDK + ".rmi.port", JDK + ".local.only");
    return options.stringPropertyNames().stream()
        .filter(name -> name.startsWith(JDK + ".") || name.equals(JDK_FILE))
        .anyMatch(name -> !harmless.contains(name));
  }

  private static boolean isWatched() {
    for (String name : new String[] {HAS_AGENT, OWN_PORT, JDK, JDK + ".port", JDK_FILE}) {
      if (System.getProperty(name) != null) {
        return true;
      }
    }
    return false;
  }

  /** As the JDK's agent reads them: a system property overrides the management file. */
  static Properties optionsOfJdk(Properties system) {
    String file = system.getProperty(JDK_FILE);
    if (file == null) {
      return system;
    }
    Properties options = new Properties();
    try (InputStream in = Files.newInputStream(Path.of(file))) {
      options.load(in);
    } catch (IOException e) {
      throw CommandException.usage("%s names %s: %s".formatted(JDK_FILE, file, e));
    }
    options.putAll(system);
    return options;
  }

  private void describePortOfJdk(Properties options) {
    boolean hasLogin = Boolean.parseBoolean(options.getProperty(JDK + ".authenticate", "true"));
    boolean hasTls = Boolean.parseBoolean(options.getProperty(JDK + ".ssl", "true"));
    String text =
        "JMX port %s is open on %s, %s a login and %s TLS, as the JVM's options say."
            .formatted(
                options.getProperty(JDK + ".port"),
                options.getProperty(JDK + ".host", "all addresses"),
                hasLogin ? "with" : "without",
                hasTls ? "with" : "without");
    if (hasLogin) {
      log.info(text);
    } else {
      log.warn(text);
    }
  }

  /** Registers the MBeans, if they are wanted. */
  void show(Broker node) {
    if (isOn) {
      beans = new MBeans(node, nodeId, Build.VERSION);
    }
  }

  /** Call it before the node closes. */
  void hide() {
    if (beans != null) {
      beans.close();
    }
  }

  @Override
  public void close() throws IOException {
    if (port != null) {
      port.close();
    }
  }
}
