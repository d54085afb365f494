package io.tidelog.security.acl;

import io.tidelog.protocol.Request;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.server.authorizer.AclCreateResult;
import org.apache.kafka.server.authorizer.AclDeleteResult;
import org.apache.kafka.server.authorizer.Action;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.apache.kafka.server.authorizer.AuthorizationResult;
import org.apache.kafka.server.authorizer.Authorizer;
import org.apache.kafka.server.authorizer.AuthorizerServerInfo;

/**
 * Every call of an authorizer that is not built in. It gets Kafka's own context class, on which
 * some rely to find the user. Whatever it throws becomes an unchecked exception.
 */
record HostedAuthorizer(Authorizer plugin) implements Authorizer {
  private static RequestContext kafkas(AuthorizableRequestContext context) {
    return PluginHost.oncePerRequest(context, HostedAuthorizer::convert);
  }

  private static RequestContext convert(AuthorizableRequestContext context) {
    Optional<Request> request =
        context instanceof Request own ? Optional.of(own) : Optional.empty();
    return new RequestContext(
        new RequestHeader(
            ApiKeys.forId(context.requestType()),
            (short) context.requestVersion(),
            context.clientId(),
            context.correlationId()),
        request.map(own -> own.peer().connectionId()).orElse(context.clientId()),
        context.clientAddress(),
        request.map(own -> own.peer().remote().getPort()),
        context.principal(),
        new ListenerName(context.listenerName()),
        context.securityProtocol(),
        request.map(own -> own.peer().software()).orElse(ClientInformation.EMPTY),
        false);
  }

  private static <T> T guarded(Supplier<T> call) {
    try {
      return PluginHost.timed(call);
    } catch (RuntimeException unchecked) {
      throw unchecked;
    } catch (Throwable thrown) {
      throw new IllegalStateException(
          "The authorizer failed: " + MissingClass.in(thrown).orElse(thrown.toString()), thrown);
    }
  }

  @Override
  public List<AuthorizationResult> authorize(
      AuthorizableRequestContext context, List<Action> actions) {
    return guarded(() -> plugin.authorize(kafkas(context), actions));
  }

  @Override
  public AuthorizationResult authorizeByResourceType(
      AuthorizableRequestContext context, AclOperation operation, ResourceType type) {
    return guarded(() -> plugin.authorizeByResourceType(kafkas(context), operation, type));
  }

  @Override
  public List<? extends CompletionStage<AclCreateResult>> createAcls(
      AuthorizableRequestContext context, List<AclBinding> acls) {
    return guarded(() -> plugin.createAcls(kafkas(context), acls));
  }

  @Override
  public List<? extends CompletionStage<AclDeleteResult>> deleteAcls(
      AuthorizableRequestContext context, List<AclBindingFilter> filters) {
    return guarded(() -> plugin.deleteAcls(kafkas(context), filters));
  }

  @Override
  public Iterable<AclBinding> acls(AclBindingFilter filter) {
    return guarded(() -> plugin.acls(filter));
  }

  @Override
  public Map<Endpoint, ? extends CompletionStage<Void>> start(AuthorizerServerInfo server) {
    return guarded(() -> plugin.start(server));
  }

  @Override
  public void configure(Map<String, ?> settings) {
    plugin.configure(settings);
  }

  @Override
  public void close() throws IOException {
    plugin.close();
  }
}
