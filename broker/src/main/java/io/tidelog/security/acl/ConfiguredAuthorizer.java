package io.tidelog.security.acl;

import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import java.io.Closeable;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.image.AclsDelta;
import org.apache.kafka.image.AclsImage;
import org.apache.kafka.metadata.authorizer.AclMutator;
import org.apache.kafka.metadata.authorizer.ClusterMetadataAuthorizer;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.apache.kafka.server.authorizer.AclCreateResult;
import org.apache.kafka.server.authorizer.AclDeleteResult;
import org.apache.kafka.server.authorizer.Action;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.apache.kafka.server.authorizer.AuthorizationResult;
import org.apache.kafka.server.authorizer.Authorizer;
import org.apache.kafka.server.authorizer.AuthorizerServerInfo;

/**
 * The authorizer that {@code authorizer.class.name} names, from its creation to its close. Its life
 * is {@link #create}, {@link #load}, {@link #start}, then any number of {@link #apply}.
 */
public final class ConfiguredAuthorizer implements AccessControl, Closeable {
  private static final String SETTING = "authorizer.class.name";

  /** The configured object. Only the metadata log's calls go to it directly. */
  private final Authorizer instance;

  private final Authorizer authorizer;
  private final Metrics metrics;
  private final Plugin<Authorizer> plugin;

  /**
   * Present for a subclass or another authorizer. That may block, and may decide by anything, such
   * as the time of day. So its decisions are not cached.
   */
  private final Optional<PluginHost> host;

  /** StandardAuthorizer would write its own audit lines, with unescaped names. */
  private final boolean mayLog;

  private final AuditLog audit = new AuditLog();
  private final AtomicLong aclVersion = new AtomicLong();
  private volatile DecisionCache cache = new DecisionCache();

  /** Comparable, because a client can choose names with equal hash codes. */
  private record Question(Permission permission, String resource) implements Comparable<Question> {
    @Override
    public int compareTo(Question other) {
      return Comparator.nullsFirst(String::compareTo).compare(resource, other.resource);
    }
  }

  ConfiguredAuthorizer(Authorizer instance, long timeoutMs) {
    boolean isBuiltIn = instance.getClass() == StandardAuthorizer.class;
    this.instance = instance;
    this.authorizer = isBuiltIn ? instance : new HostedAuthorizer(instance);
    this.metrics = new Metrics();
    this.plugin = Plugin.wrapInstance(instance, metrics, SETTING);
    this.host = isBuiltIn ? Optional.empty() : Optional.of(new PluginHost(timeoutMs));
    this.mayLog = !(instance instanceof StandardAuthorizer);
  }

  /**
   * Creates and configures an authorizer.
   *
   * @param settings all settings of the broker
   * @throws ClassCastException if the class is not an authorizer
   * @throws RuntimeException whatever the authorizer throws for its settings
   */
  public static ConfiguredAuthorizer create(String className, Map<String, String> settings)
      throws ReflectiveOperationException {
    Authorizer authorizer =
        Utils.loadClass(className, Authorizer.class).getConstructor().newInstance();
    try {
      authorizer.configure(new HashMap<>(settings));
      return new ConfiguredAuthorizer(authorizer, PluginHost.TIMEOUT_MS);
    } catch (RuntimeException | LinkageError e) {
      Utils.closeQuietly(authorizer, "authorizer");
      throw e;
    }
  }

  /** Whether the authorizer keeps its ACLs in the metadata log. */
  public boolean usesMetadataLog() {
    return instance instanceof ClusterMetadataAuthorizer;
  }

  /**
   * Passes the stored ACLs to an authorizer that keeps them in the metadata log.
   *
   * @param mutator writes that authorizer's changes to the metadata log
   */
  public void load(AclsImage acls, AclMutator mutator) {
    if (instance instanceof ClusterMetadataAuthorizer fed) {
      fed.setAclMutator(mutator);
      fed.loadSnapshot(acls.acls());
      fed.completeInitialLoad();
    }
  }

  /** Starts the authorizer. The future completes when it is ready for all listeners. */
  public CompletableFuture<Void> start(AuthorizerServerInfo server) {
    return CompletableFuture.allOf(
        authorizer.start(server).values().stream()
            .map(CompletionStage::toCompletableFuture)
            .toArray(CompletableFuture<?>[]::new));
  }

  /** Applies a durable change of the metadata log. It is in effect when this returns. */
  public void apply(AclsDelta delta) {
    if (instance instanceof ClusterMetadataAuthorizer fed) {
      try {
        delta
            .changes()
            .forEach((id, acl) -> {
              if (acl.isPresent()) {
                fed.addAcl(id, acl.get());
              } else {
                fed.removeAcl(id);
              }
            });
      } finally {
        aclsChanged();
      }
    }
  }

  private void aclsChanged() {
    cache = new DecisionCache();
    aclVersion.incrementAndGet();
  }

  /** The ACLs that match. It may block. */
  public Iterable<AclBinding> acls(AclBindingFilter filter) {
    return authorizer.acls(filter);
  }

  /** Creates ACLs, and returns their results in order. It may block. */
  public CompletableFuture<List<AclCreateResult>> createAcls(
      Request request, List<AclBinding> acls) {
    return afterChange(authorizer.createAcls(request, acls));
  }

  /** Deletes ACLs, and returns the results of the filters in order. It may block. */
  public CompletableFuture<List<AclDeleteResult>> deleteAcls(
      Request request, List<AclBindingFilter> filters) {
    return afterChange(authorizer.deleteAcls(request, filters));
  }

  private <T> CompletableFuture<List<T>> afterChange(List<? extends CompletionStage<T>> stages) {
    List<CompletableFuture<T>> results = new ArrayList<>();
    stages.forEach(stage -> results.add(stage.toCompletableFuture()));
    return CompletableFuture.allOf(results.toArray(CompletableFuture<?>[]::new))
        // An authorizer with its own storage never gets a call of apply.
        .whenComplete((done, failure) -> aclsChanged())
        .thenApply(done -> results.stream().map(CompletableFuture::join).toList());
  }

  /** For the group coordinator, which filters the topics of regex subscriptions itself. */
  public Plugin<Authorizer> plugin() {
    return isPlugin() ? Plugin.wrapInstance(authorizer, metrics, SETTING) : plugin;
  }

  @Override
  public boolean isEnforced() {
    return true;
  }

  @Override
  public boolean isPlugin() {
    return host.isPresent();
  }

  @Override
  public RequestHandler host(RequestHandler handler) {
    if (host.isEmpty()) {
      return handler;
    }
    return handler instanceof LoopHandler onLoop
        ? (request, responder) ->
            host.get().handleAfter(() -> decideAhead(request, onLoop), request, responder, onLoop)
        : (request, responder) -> host.get().handle(request, responder, handler);
  }

  private void decideAhead(Request request, LoopHandler handler) {
    Set<Question> questions = new LinkedHashSet<>();
    handler.listQuestions(
        request, (permission, resource) -> questions.add(new Question(permission, resource)));
    Map<Question, Boolean> decisions = new HashMap<>();
    for (Question question : questions) {
      decisions.put(question, ask(request, question.permission, question.resource, true));
    }
    request.setDecisions(decisions);
  }

  @Override
  public boolean allows(Request request, Permission permission, String resource) {
    return audited(
        request,
        permission,
        resource,
        decide(request, permission, Objects.requireNonNull(resource), true));
  }

  @Override
  public boolean allowsQuietly(Request request, Permission permission, String resource) {
    boolean isAllowed = decide(request, permission, Objects.requireNonNull(resource), false);
    if (isAllowed) {
      AuditLog.allowed(request, permission, resource);
    }
    return isAllowed;
  }

  @Override
  public boolean allowsAny(Request request, Permission permission) {
    return audited(
        request,
        permission,
        ResourcePattern.WILDCARD_RESOURCE,
        decide(request, permission, null, true));
  }

  /**
   * Decides for a user of the console. It bypasses the cache, because one page of all topics would
   * displace the decisions of clients.
   */
  public boolean allowsInConsole(
      AuthorizableRequestContext user, Permission permission, String resource, boolean logsDenial) {
    boolean isAllowed = ask(user, permission, Objects.requireNonNull(resource), logsDenial);
    if (isAllowed) {
      AuditLog.allowed(user, permission, resource);
    } else if (logsDenial) {
      audit.denied(user, permission, resource);
    }
    return isAllowed;
  }

  /** Whether the client has ClusterAction, whatever its API. It is not audited. */
  public boolean mayActAsNode(Request request) {
    return ask(request, Permission.CLUSTER_ACTION, Resource.CLUSTER_NAME, false);
  }

  private boolean audited(
      Request request, Permission permission, String resource, boolean isAllowed) {
    if (isAllowed) {
      AuditLog.allowed(request, permission, resource);
    } else {
      audit.denied(request, permission, resource);
    }
    return isAllowed;
  }

  /**
   * @param resource null for any resource of the permission's type
   */
  private boolean decide(
      Request request, Permission permission, String resource, boolean logsDenial) {
    assert ControllerRules.declaresAnywhere(request.apiKey(), permission)
        : "ApiRules does not declare " + permission + " for " + request.apiKey();
    if (isPlugin()) {
      // A loop asks itself only for a topic that has appeared since the questions were listed.
      Boolean ahead = request.decisions().get(new Question(permission, resource));
      return ahead != null ? ahead : ask(request, permission, resource, logsDenial);
    }
    // Read before asking: a decision under old ACLs must not reach the cache of the new ones.
    DecisionCache current = cache;
    DecisionCache.Key key = DecisionCache.Key.of(request, permission, resource);
    Boolean cached = current.get(key);
    if (cached != null) {
      return cached;
    }
    boolean isAllowed = ask(request, permission, resource, logsDenial);
    current.put(key, isAllowed);
    return isAllowed;
  }

  private boolean ask(
      AuthorizableRequestContext request,
      Permission permission,
      String resource,
      boolean logsDenial) {
    if (resource == null) {
      return authorizer.authorizeByResourceType(
              request, permission.operation(), permission.resourceType())
          == AuthorizationResult.ALLOWED;
    }
    ResourcePattern pattern =
        new ResourcePattern(permission.resourceType(), resource, PatternType.LITERAL);
    Action action = new Action(permission.operation(), pattern, 1, mayLog, mayLog && logsDenial);
    return authorizer.authorize(request, List.of(action)).get(0) == AuthorizationResult.ALLOWED;
  }

  @Override
  public int authorizedOperations(Request request, ResourceType type, String resource) {
    ResourcePattern pattern = new ResourcePattern(type, resource, PatternType.LITERAL);
    List<Action> actions = new ArrayList<>();
    for (AclOperation operation : AclOperation.values()) {
      if ((AllOperations.on(type) & (1 << operation.code())) != 0) {
        actions.add(new Action(operation, pattern, 1, false, false));
      }
    }
    List<AuthorizationResult> results = authorizer.authorize(request, actions);
    int allowed = 0;
    for (int i = 0; i < actions.size(); i++) {
      if (results.get(i) == AuthorizationResult.ALLOWED) {
        allowed |= 1 << actions.get(i).operation().code();
      }
    }
    return allowed;
  }

  @Override
  public long aclVersion() {
    return aclVersion.get();
  }

  @Override
  public Optional<ConfiguredAuthorizer> authorizer() {
    return Optional.of(this);
  }

  @Override
  public void close() {
    host.ifPresent(PluginHost::close);
    audit.logSuppressed();
    Utils.closeQuietly(plugin, "authorizer");
    metrics.close();
  }
}
