package io.tidelog.broker.node;

import io.tidelog.broker.InvalidSettingException;
import io.tidelog.broker.StartupError;
import io.tidelog.config.ConfigProviders;
import io.tidelog.config.Printable;
import io.tidelog.metadata.NodeIdentity;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.ConfiguredAuthorizer;
import io.tidelog.security.acl.MissingClass;
import java.lang.reflect.InvocationTargetException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.common.ClusterResource;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.server.authorizer.AuthorizerServerInfo;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates and starts the authorizer that the settings name. */
final class Authorization {
  private static final Logger LOG = LoggerFactory.getLogger(Authorization.class);

  private static final String CLASS_NAME = "authorizer.class.name";
  private static final String STANDARD = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
  private static final int START_TIMEOUT_S = 60;

  private Authorization() {}

  /**
   * Creates and configures the authorizer, if there is one, and adds it to the parts.
   *
   * @throws InvalidSettingException if it cannot be created or rejects its settings
   */
  static AccessControl open(NodeSettings settings, Parts parts) {
    String className = settings.explicit().getOrDefault(CLASS_NAME, "");
    if (className.isEmpty()) {
      return AccessControl.OPEN;
    }
    checkSuperUsers(settings.explicit().getOrDefault("super.users", ""));
    try {
      return parts.add(ConfiguredAuthorizer.create(className, settings.explicit()));
    } catch (ClassNotFoundException e) {
      throw invalid(
          settings, MissingClass.in(e).orElseThrow() + ". Kafka's authorizer is " + STANDARD);
    } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
      Throwable cause = e instanceof InvocationTargetException ? e.getCause() : e;
      throw invalid(
          settings,
          MissingClass.in(cause)
              .orElse(
                  "expected a class that implements Kafka's Authorizer and accepts the settings, but got "
                      + cause));
    }
  }

  static boolean isCustom(NodeSettings settings) {
    return !List.of("", STANDARD).contains(settings.explicit().getOrDefault(CLASS_NAME, ""));
  }

  private static void checkSuperUsers(String value) {
    if (ConfigProviders.hasReference(value)) {
      throw InvalidSetting.of(
          StartupError.INVALID_SETTING,
          "super.users holds a reference that no config provider resolves. Check the reference and config.providers.");
    }
    for (String user : value.split(";", -1)) {
      // Only a warning: the name in a certificate may contain commas.
      if (user.matches(".*,\\s*User:.*")) {
        LOG.warn(
            "super.users: {} is read as one principal. The separator is a semicolon, as in User:admin;User:ops.",
            Printable.of(user));
      }
      if (!user.isBlank() && !user.contains(":")) {
        throw InvalidSetting.of(
            "super.users",
            value,
            "expected principals separated by semicolons, such as User:admin;User:ops");
      }
    }
  }

  /** Starts the authorizer, if there is one, and waits until it is ready for all listeners. */
  static void start(AccessControl access, NodeSettings settings, NodeIdentity node) {
    if (!access.isEnforced()) {
      return;
    }
    try {
      access
          .authorizer()
          .orElseThrow()
          .start(ServerInfo.of(settings, settings.listeners(), node))
          .orTimeout(START_TIMEOUT_S, TimeUnit.SECONDS)
          .join();
    } catch (RuntimeException | LinkageError e) {
      Throwable cause = Errors.maybeUnwrapException(e);
      throw invalid(
          settings,
          cause instanceof TimeoutException
              ? "the authorizer was not ready after " + START_TIMEOUT_S + " seconds"
              : "the authorizer did not start: " + MissingClass.in(cause).orElse(cause.toString()));
    }
  }

  /**
   * Strimzi's Keycloak authorizer tells the two instances of a node apart by a calling class whose
   * name ends like this one's.
   */
  static final class ControllerServer {
    private ControllerServer() {}

    /** Does not wait: the ACLs can be loaded only through the listeners that it protects. */
    static AccessControl openAndStart(NodeSettings settings, Parts parts, NodeIdentity node) {
      AccessControl access = open(settings, parts);
      if (access.isEnforced()) {
        var unused =
            access
                .authorizer()
                .orElseThrow()
                .start(ServerInfo.of(settings, settings.controllerListeners(), node));
      }
      return access;
    }
  }

  private static InvalidSettingException invalid(NodeSettings settings, String problem) {
    return InvalidSetting.of(CLASS_NAME, settings.explicit().get(CLASS_NAME), problem);
  }

  /** The listeners are not bound yet, so the endpoints have the configured ports. */
  private record ServerInfo(
      ClusterResource clusterResource,
      int brokerId,
      List<Endpoint> endpoints,
      Endpoint interBrokerEndpoint)
      implements AuthorizerServerInfo {
    static AuthorizerServerInfo of(
        NodeSettings settings, List<Listener> listeners, NodeIdentity node) {
      List<Endpoint> endpoints = new ArrayList<>();
      for (Listener listener : listeners) {
        String name = listener.name();
        endpoints.add(
            new Endpoint(
                name,
                SecurityProtocol.forName(settings.protocols().protocolOf(name)),
                listener.address().getHostString(),
                listener.address().getPort()));
      }
      String interBroker = settings.explicit().get("inter.broker.listener.name");
      return new ServerInfo(
          new ClusterResource(node.clusterId()),
          node.nodeId(),
          List.copyOf(endpoints),
          endpoints.stream()
              .filter(endpoint -> endpoint.listener().equalsIgnoreCase(interBroker))
              .findFirst()
              .orElse(endpoints.get(0)));
    }

    @Override
    public Collection<String> earlyStartListeners() {
      return List.of();
    }
  }
}
