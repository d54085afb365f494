package io.tidelog.http;

import io.tidelog.protocol.OneLine;
import io.tidelog.protocol.Peer;
import io.tidelog.quota.Quotas;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.ConfiguredAuthorizer;
import io.tidelog.security.acl.Permission;
import java.net.InetAddress;
import java.util.Locale;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;

/**
 * Who sent a request. Each check asks the broker's authorizer, so a changed ACL applies at once.
 * Thread-safe.
 */
public final class User {
  /** The client id that authorizers and quotas see. */
  public static final String CLIENT_ID = "tidelog-console";

  private final Peer peer;

  /** Null without a broker. */
  private final Quotas quotas;

  /** Null if everything is allowed. */
  private final ConfiguredAuthorizer authorizer;

  public User(Peer peer, AccessControl access, Quotas quotas) {
    this.peer = peer;
    this.quotas = quotas;
    this.authorizer = access.authorizer().orElse(null);
  }

  /** {@code User:ANONYMOUS} where the console has no login. */
  public KafkaPrincipal principal() {
    return peer.principal();
  }

  /** The user as a client of the broker, for requests to its dispatcher. */
  public Peer peer() {
    return peer;
  }

  /** Whether the user has the permission. A denial is not logged, so use it to filter a list. */
  public boolean may(Permission permission, String resource) {
    return ask(permission, resource, false);
  }

  public boolean may(Permission onCluster) {
    return may(onCluster, Resource.CLUSTER_NAME);
  }

  /** Writes a denial to the audit log, for a response that does not admit it. */
  public void audit(Permission permission, String resource) {
    ask(permission, resource, true);
  }

  /**
   * Requires a permission. A denial goes to the audit log.
   *
   * @throws HttpException with status 403
   */
  public void require(Permission permission, String resource) {
    if (!ask(permission, resource, true)) {
      ResourceType type = permission.resourceType();
      throw HttpException.forbidden(
          "%s lacks the permission %s on %s."
              .formatted(
                  OneLine.of(principal().toString()),
                  permission.operation(),
                  type == ResourceType.CLUSTER
                      ? "the cluster"
                      : type.name().toLowerCase(Locale.ROOT).replace('_', ' ')
                          + " "
                          + OneLine.of(resource)));
    }
  }

  public void require(Permission onCluster) {
    require(onCluster, Resource.CLUSTER_NAME);
  }

  /**
   * Requires that the user is within the quotas for PRODUCE or FETCH. HTTP cannot mute a client, so
   * the request is rejected.
   *
   * @throws HttpException with status 429
   */
  public void requireQuota(ApiKeys api) {
    int throttleMs = record(api, 0, 0);
    if (throttleMs > 0) {
      throw HttpException.tooMany(
          "%s is over its quota for %s or request_percentage. Try again in %d ms."
              .formatted(
                  OneLine.of(principal().toString()),
                  api == ApiKeys.PRODUCE ? "producer_byte_rate" : "consumer_byte_rate",
                  throttleMs),
          throttleMs);
    }
  }

  /** Counts work that no Kafka request to this broker has counted. A later request pays for it. */
  public void charge(ApiKeys api, long bytes, long nanos) {
    record(api, bytes, nanos);
  }

  private int record(ApiKeys api, long bytes, long nanos) {
    return quotas == null ? 0 : quotas.record(principal().getName(), CLIENT_ID, api, bytes, nanos);
  }

  private boolean ask(Permission permission, String resource, boolean logsDenial) {
    if (authorizer == null) {
      return true;
    }
    ApiKeys api = permission == Permission.READ_TOPIC ? ApiKeys.FETCH : ApiKeys.METADATA;
    return authorizer.allowsInConsole(new Context(peer, api), permission, resource, logsDenial);
  }

  /** An authorizer expects a Kafka request, so this names the nearest one. */
  private record Context(Peer peer, ApiKeys api) implements AuthorizableRequestContext {
    @Override
    public String listenerName() {
      return peer.listenerName();
    }

    @Override
    public SecurityProtocol securityProtocol() {
      return peer.securityProtocol();
    }

    @Override
    public KafkaPrincipal principal() {
      return peer.principal();
    }

    @Override
    public InetAddress clientAddress() {
      return peer.remote().getAddress();
    }

    @Override
    public int requestType() {
      return api.id;
    }

    @Override
    public int requestVersion() {
      return api.latestVersion();
    }

    @Override
    public String clientId() {
      return CLIENT_ID;
    }

    @Override
    public int correlationId() {
      return 0;
    }
  }
}
