package io.tidelog.console.pages;

import static io.tidelog.console.pages.TopicChangesApi.required;
import static java.util.Objects.requireNonNullElse;

import io.tidelog.broker.node.BrokerInternals;
import io.tidelog.console.backend.Clusters;
import io.tidelog.http.Call;
import io.tidelog.http.HttpException;
import io.tidelog.http.Reply;
import io.tidelog.http.Routes;
import io.tidelog.protocol.OneLine;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.AclSyntax;
import io.tidelog.security.acl.Permission;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Lists, adds and removes ACLs. */
final class AclsApi {
  private static final Logger LOG = LoggerFactory.getLogger(AclsApi.class);

  private static final int MAX_PER_REQUEST = 500;

  private final Clusters clusters;
  private final AccessControl access;
  private final Map<String, String> settings;

  /** An ACL with the fields of {@code tidelog acls list --json}. */
  record Acl(
      String principal,
      AclPermissionType permission,
      AclOperation operation,
      ResourceType resource,
      PatternType pattern,
      String name,
      String host) {
    static Acl of(AclBinding acl) {
      AccessControlEntry entry = acl.entry();
      ResourcePattern on = acl.pattern();
      return new Acl(
          entry.principal(),
          entry.permissionType(),
          entry.operation(),
          on.resourceType(),
          on.patternType(),
          on.name(),
          entry.host());
    }

    /** Fills in the defaults. It rejects the values of a filter, which would remove many ACLs. */
    AclBinding binding() {
      String ofCluster = resource == ResourceType.CLUSTER ? Resource.CLUSTER_NAME : null;
      return new AclBinding(
          new ResourcePattern(
              concrete("resource", resource),
              required("name", name == null ? ofCluster : name),
              concrete("pattern", requireNonNullElse(pattern, PatternType.LITERAL))),
          new AccessControlEntry(
              required("principal", principal),
              requireNonNullElse(host, AclSyntax.ANY),
              concrete("operation", operation),
              concrete("permission", requireNonNullElse(permission, AclPermissionType.ALLOW))));
    }
  }

  record Change(List<Acl> acls) {}

  /** What may be granted on one type of resource, and what clients need of that. */
  record Choice(
      ResourceType resource,
      Collection<AclOperation> operations,
      List<AclOperation> producer,
      List<AclOperation> consumer) {}

  /**
   * @param enforced whether the broker has an authorizer
   */
  record Acls(
      List<Acl> acls, int total, boolean enforced, boolean mayAlter, List<Choice> resources) {}

  AclsApi(Clusters clusters, BrokerInternals broker) {
    this.clusters = clusters;
    this.access = broker.node().access();
    this.settings = broker.settings().explicit();
  }

  void register(Routes routes) {
    Listing.paged(
            routes
                .get("/api/acls", "Lists the ACLs.", this::list)
                .needs(Permission.DESCRIBE_CLUSTER))
        .param("q", "Keeps the ACLs whose principal or resource name contains this text.")
        .param("principal", "Keeps those that affect this principal, also through User:*.")
        .param("resource", "Keeps those on this type of resource, such as topic.")
        .param("name", "Keeps those that affect this resource name, also through * or a prefix.");
    String example =
        "{\"acls\": [{\"principal\": \"User:carol\", \"operation\": \"read\", \"resource\":"
            + " \"topic\", \"name\": \"orders\"}]}";
    Lockout.guarded(
            routes
                .write("POST", "/api/acls", "Adds ACLs.", this::add)
                .needs(Permission.ALTER_CLUSTER))
        .example("/api/acls", example);
    Lockout.guarded(
            routes
                .write("DELETE", "/api/acls", "Removes these ACLs.", this::remove)
                .needs(Permission.ALTER_CLUSTER))
        .example("/api/acls", example);
  }

  private Acls list(Call call) {
    Listing listing = Listing.of(call);
    String principal = call.text("principal", null);
    ResourceType type = call.choice("resource", ResourceType.ANY);
    var filter =
        new AclBindingFilter(
            new ResourcePatternFilter(
                type == ResourceType.ANY ? type : concrete("resource", type),
                call.text("name", null),
                PatternType.MATCH),
            AccessControlEntryFilter.ANY);
    List<AclBinding> found =
        access.isEnforced() ? new SecurityAdmin(clusters, call).acls(filter) : List.of();
    List<Acl> rows =
        found.stream()
            .map(Acl::of)
            .filter(acl -> listing.matches(acl.principal) || listing.matches(acl.name))
            .filter(
                acl -> principal == null || List.of(principal, "User:*").contains(acl.principal))
            .toList();
    Comparator<Acl> order =
        Comparator.comparing(Acl::principal)
            .thenComparing(Acl::resource)
            .thenComparing(Acl::name)
            .thenComparing(Acl::operation)
            .thenComparing(Acl::toString);
    return new Acls(
        listing.pageOf(rows, order),
        rows.size(),
        access.isEnforced(),
        call.user().may(Permission.ALTER_CLUSTER),
        Stream.of(ResourceType.values())
            .filter(AclsApi::isConcrete)
            .map(one ->
                new Choice(
                    one,
                    AclSyntax.operationsOn(one),
                    AclSyntax.ofProducer(one),
                    AclSyntax.ofConsumer(one)))
            .toList());
  }

  private Reply add(Call call) {
    List<AclBinding> acls = bindings(call).stream().map(AclsApi::valid).distinct().toList();
    warnOfLockout(call, all -> all.addAll(acls));
    new SecurityAdmin(clusters, call).addAcls(acls);
    log(call, "added", acls);
    return Reply.json(201, new Change(acls.stream().map(Acl::of).toList()));
  }

  /** Other tools may have stored an ACL that {@link #valid} rejects, so that is not called. */
  private Object remove(Call call) {
    List<AclBinding> acls = bindings(call);
    warnOfLockout(call, all -> acls.forEach(all::remove));
    int removed = new SecurityAdmin(clusters, call).removeAcls(acls);
    if (removed == 0) {
      throw HttpException.notFound("No ACL matches.");
    }
    log(call, "removed", acls);
    return Map.of("removed", removed);
  }

  private void warnOfLockout(Call call, Consumer<Set<AclBinding>> change) {
    Lockout.check(
        call,
        () ->
            access
                .authorizer()
                .flatMap(authorizer -> Lockout.ofAcls(call.user(), authorizer, settings, change)));
  }

  private static List<AclBinding> bindings(Call call) {
    List<Acl> acls = required("acls", call.body(Change.class).acls());
    if (acls.isEmpty() || acls.size() > MAX_PER_REQUEST) {
      throw invalid("acls", "1 to " + MAX_PER_REQUEST + " ACLs");
    }
    return acls.stream().map(acl -> required("acls[]", acl).binding()).distinct().toList();
  }

  /** Rejects an ACL that could never match, and normalizes its host. */
  private static AclBinding valid(AclBinding binding) {
    Acl acl = Acl.of(binding);
    if (!AclSyntax.isPrincipal(acl.principal)) {
      throw invalid("principal", "TYPE:NAME, such as User:alice");
    }
    Set<AclOperation> operations = AclSyntax.operationsOn(acl.resource);
    if (!operations.contains(acl.operation)) {
      throw invalid("operation", "one of " + operations + " on a " + word(acl.resource));
    }
    if (acl.name.isEmpty()) {
      throw invalid("name", "a name, or * for all");
    }
    if (acl.pattern == PatternType.PREFIXED && acl.name.endsWith(AclSyntax.ANY)) {
      throw invalid("name", "the prefix without *");
    }
    if (acl.resource == ResourceType.TOPIC
        && acl.name.length() > 1
        && acl.name.contains(AclSyntax.ANY)) {
      throw invalid("name", "* alone, or the pattern PREFIXED for a prefix");
    }
    String host =
        AclSyntax.host(acl.host).orElseThrow(() -> invalid("host", "an IP address, a subnet or *"));
    return new AclBinding(
        binding.pattern(),
        new AccessControlEntry(acl.principal, host, acl.operation, acl.permission));
  }

  private static <E extends Enum<E>> E concrete(String field, E value) {
    if (!isConcrete(required(field, value))) {
      List<E> choices =
          Stream.of(value.getDeclaringClass().getEnumConstants())
              .filter(AclsApi::isConcrete)
              .toList();
      throw invalid(field, "one of " + choices);
    }
    return value;
  }

  private static boolean isConcrete(Enum<?> value) {
    return !Set.of("UNKNOWN", "ANY", "MATCH").contains(value.name());
  }

  private static String word(ResourceType type) {
    return type.name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }

  private static HttpException invalid(String field, String expected) {
    return HttpException.badRequest(
        "Invalid value for %s: expected %s.".formatted(field, expected));
  }

  private static void log(Call call, String verb, List<AclBinding> acls) {
    String user = OneLine.of(call.user().principal().toString());
    for (AclBinding binding : acls) {
      Acl acl = Acl.of(binding);
      LOG.info(
          "{} {} the ACL {} {} for {} from {} on {} {} {}",
          user,
          verb,
          acl.permission,
          acl.operation,
          OneLine.of(acl.principal),
          OneLine.of(acl.host),
          acl.pattern,
          acl.resource,
          OneLine.of(acl.name));
    }
  }
}
