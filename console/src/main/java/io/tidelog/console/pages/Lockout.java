package io.tidelog.console.pages;

import io.tidelog.http.Call;
import io.tidelog.http.HttpException;
import io.tidelog.http.Route;
import io.tidelog.http.User;
import io.tidelog.protocol.OneLine;
import io.tidelog.security.acl.ConfiguredAuthorizer;
import io.tidelog.security.acl.Permission;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.image.AclsImage;
import org.apache.kafka.metadata.authorizer.StandardAcl;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;

/**
 * Stops a change that would lock out its own user or the nodes, until the request is repeated with
 * the flag {@code force}. This is a warning and no access check.
 */
final class Lockout {
  /** Unlike 409, it has no other meaning in this API, so a page knows when to offer the flag. */
  static final int STATUS = 428;

  private static final AclBindingFilter ON_CLUSTER =
      new AclBindingFilter(
          new ResourcePatternFilter(ResourceType.CLUSTER, null, PatternType.ANY),
          AccessControlEntryFilter.ANY);

  private Lockout() {}

  /** Declares the flag. */
  static Route guarded(Route route) {
    return route.param("force", "Makes the change even if it locks you or the nodes out.");
  }

  /** A user who may not make the change gets the broker's denial instead of the warning. */
  static void check(Call call, Supplier<Optional<String>> warning) {
    if (!call.flag("force") && call.user().may(Permission.ALTER_CLUSTER)) {
      Optional<String> sentence = warning.get();
      if (sentence.isPresent()) {
        throw new HttpException(STATUS, sentence.get());
      }
    }
  }

  /** Whether the settings make this node log in to the others as this SCRAM user. */
  static boolean isUserOfNodes(String name, Map<String, String> settings) {
    Pattern login =
        Pattern.compile(
            "ScramLoginModule[^;]*\\busername\\s*=\\s*[\"']?" + Pattern.quote(name) + "[\"'\\s;]");
    return settings.entrySet().stream()
        .anyMatch(one ->
            one.getKey().endsWith("sasl.jaas.config") && login.matcher(one.getValue()).find());
  }

  /**
   * The warning for a change of ACLs that takes away what the user needs to see or undo it.
   *
   * @param change edits the set of the ACLs on the cluster
   */
  static Optional<String> ofAcls(
      User user,
      ConfiguredAuthorizer authorizer,
      Map<String, String> settings,
      Consumer<Set<AclBinding>> change) {
    Set<AclBinding> before = new HashSet<>();
    authorizer.acls(ON_CLUSTER).forEach(before::add);
    Set<AclBinding> after = new HashSet<>(before);
    change.accept(after);
    after.removeIf(acl -> !ON_CLUSTER.matches(acl));
    if (after.equals(before)) {
      return Optional.empty();
    }
    Set<Permission> lost = permissionsUnder(before, user, settings);
    lost.removeAll(permissionsUnder(after, user, settings));
    return lost.stream()
        .findFirst()
        .map(permission ->
            "You are %s, and would lose the permission %s on the cluster. You could not undo that on this page."
                .formatted(OneLine.of(user.principal().toString()), permission.operation()));
  }

  /** Kafka's authorizer decides, so super users, wildcards, subnets and the default all count. */
  private static Set<Permission> permissionsUnder(
      Collection<AclBinding> acls, User user, Map<String, String> settings) {
    Map<Uuid, StandardAcl> byId = new HashMap<>();
    acls.forEach(acl -> byId.put(new Uuid(1, byId.size()), StandardAcl.fromAclBinding(acl)));
    try (var trial = ConfiguredAuthorizer.create(StandardAuthorizer.class.getName(), settings)) {
      trial.load(new AclsImage(byId), null);
      User same = new User(user.peer(), trial, null);
      Set<Permission> held = EnumSet.of(Permission.ALTER_CLUSTER, Permission.DESCRIBE_CLUSTER);
      held.removeIf(permission -> !same.may(permission));
      return held;
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("StandardAuthorizer cannot be created", e);
    }
  }
}
