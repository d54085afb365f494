package io.tidelog.cli.security;

import static org.apache.kafka.common.acl.AclOperation.ALL;

import io.tidelog.cli.terminal.CommandException;
import io.tidelog.security.acl.AclSyntax;
import io.tidelog.storage.text.Escape;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;
import picocli.CommandLine.Option;

/** The options that describe ACLs: the ones to add, or the ones to list or remove. */
final class AclOptions {
  private static final String ANY = "*";

  @Option(
      names = "--user",
      paramLabel = "NAME",
      description = "Short for --principal User:NAME; * is every user. Repeatable.")
  private List<String> users = new ArrayList<>();

  @Option(names = "--principal", paramLabel = "TYPE:NAME", description = "A principal. Repeatable.")
  private List<String> principals = new ArrayList<>();

  @Option(
      names = "--topic",
      paramLabel = "NAME",
      description = "A topic; * is every topic. Repeatable.")
  private List<String> topics = new ArrayList<>();

  @Option(names = "--group", paramLabel = "ID", description = "A group. Repeatable.")
  private List<String> groups = new ArrayList<>();

  @Option(
      names = "--transactional-id",
      paramLabel = "ID",
      description = "A transactional id. Repeatable.")
  private List<String> transactionalIds = new ArrayList<>();

  @Option(
      names = "--delegation-token",
      paramLabel = "ID",
      description = "A delegation token. Repeatable.")
  private List<String> tokens = new ArrayList<>();

  @Option(
      names = "--user-principal",
      paramLabel = "User:NAME",
      description = "A user as a resource, for whom tokens are created. Repeatable.")
  private List<String> userResources = new ArrayList<>();

  @Option(names = "--cluster", description = "The cluster as a resource.")
  private boolean cluster;

  @Option(names = "--prefix", description = "The resource names are prefixes.")
  private boolean prefix;

  @Option(
      names = "--operation",
      paramLabel = "NAME",
      split = ",",
      description = "An operation, such as read, write, describe-configs or all. Repeatable.")
  private List<String> operations = new ArrayList<>();

  @Option(
      names = "--producer",
      description =
          "Write, describe and create on topics; write and describe on transactional ids.")
  private boolean producer;

  @Option(names = "--consumer", description = "Read and describe on topics; read on groups.")
  private boolean consumer;

  @Option(names = "--host", paramLabel = "IP", description = "The client's address (default: any).")
  private String host;

  @Option(names = "--deny", description = "ACLs that deny, instead of ACLs that allow.")
  private boolean deny;

  /** The ACLs to add. */
  List<AclBinding> bindings() {
    validate();
    require(!principals().isEmpty(), "expected --user or --principal");
    require(!resources().isEmpty(), "expected a resource, such as --topic, --group or --cluster");
    require(hasOperations(), "expected --operation, --producer or --consumer");
    require(!producer || !topics.isEmpty(), "--producer needs --topic");
    require(
        !consumer || (!topics.isEmpty() && !groups.isEmpty()),
        "--consumer needs --topic and --group");
    require(
        !deny || !(producer || consumer),
        "--deny with --producer or --consumer would also deny describe; use --operation");
    Set<AclBinding> bindings = new LinkedHashSet<>();
    for (ResourcePattern resource : resources()) {
      for (AclOperation operation : validOperationsOn(resource)) {
        for (String principal : principals()) {
          bindings.add(
              new AclBinding(
                  resource, new AccessControlEntry(principal, host(), operation, permission())));
        }
      }
    }
    return List.copyOf(bindings);
  }

  /** Rejects malformed options. */
  void validate() {
    principals();
    resources();
    operationsOn(ResourceType.TOPIC);
    host();
  }

  boolean namesPrincipalOrResource() {
    return !principals().isEmpty() || !resources().isEmpty();
  }

  /** Whether the options name this ACL. What they leave open matches anything, but for --deny. */
  boolean names(AclBinding acl) {
    return acl.entry().permissionType() == permission()
        && isAnyOr(principals(), acl.entry().principal())
        && isAnyOr(resources(), acl.pattern())
        && (!prefix
            || !resources().isEmpty()
            || acl.pattern().patternType() == PatternType.PREFIXED)
        && (host == null || host().equals(acl.entry().host()))
        && (!hasOperations()
            || operationsOn(acl.pattern().resourceType()).contains(acl.entry().operation()));
  }

  /** Whether this ACL affects what the options name, also through a wildcard or a prefix. */
  boolean isAffectedBy(AclBinding acl) {
    AccessControlEntry entry = acl.entry();
    return (!deny || entry.permissionType() == AclPermissionType.DENY)
        && (entry.principal().equals("User:*") || isAnyOr(principals(), entry.principal()))
        && (!prefix || acl.pattern().patternType() == PatternType.PREFIXED)
        && (resources().isEmpty() || resources().stream().anyMatch(one -> covers(acl, one)))
        && (host == null || entry.host().equals(ANY) || host().equals(entry.host()))
        && (!hasOperations()
            || entry.operation() == ALL
            || operationsOn(acl.pattern().resourceType()).contains(entry.operation()));
  }

  private static boolean covers(AclBinding acl, ResourcePattern resource) {
    return new ResourcePatternFilter(resource.resourceType(), resource.name(), PatternType.MATCH)
        .matches(acl.pattern());
  }

  private static <T> boolean isAnyOr(Collection<T> wanted, T actual) {
    return wanted.isEmpty() || wanted.contains(actual);
  }

  private AclPermissionType permission() {
    return deny ? AclPermissionType.DENY : AclPermissionType.ALLOW;
  }

  private List<String> principals() {
    List<String> all = new ArrayList<>(principals);
    for (String user : users) {
      require(!user.startsWith("User:"), "--user is " + user + ", expected the name without User:");
      all.add("User:" + user);
    }
    for (String principal : all) {
      require(
          AclSyntax.isPrincipal(principal),
          "the principal is \"" + principal + "\", expected TYPE:NAME, such as User:alice");
    }
    return all;
  }

  private List<ResourcePattern> resources() {
    List<ResourcePattern> all = new ArrayList<>();
    for (String topic : topics) {
      require(
          topic.equals(ANY) || !topic.contains(ANY),
          "--topic is " + topic + ", but * works only alone; for a prefix use --prefix");
    }
    add(all, ResourceType.TOPIC, topics);
    add(all, ResourceType.GROUP, groups);
    add(all, ResourceType.TRANSACTIONAL_ID, transactionalIds);
    add(all, ResourceType.DELEGATION_TOKEN, tokens);
    add(all, ResourceType.USER, userResources);
    if (cluster) {
      all.add(
          new ResourcePattern(ResourceType.CLUSTER, Resource.CLUSTER_NAME, PatternType.LITERAL));
    }
    return all;
  }

  private void add(List<ResourcePattern> all, ResourceType type, List<String> names) {
    for (String name : names) {
      require(!name.isEmpty(), "the " + word(type) + " name is empty; * stands for all");
      require(!prefix || !name.endsWith(ANY), "--prefix takes the name without *");
      all.add(new ResourcePattern(type, name, prefix ? PatternType.PREFIXED : PatternType.LITERAL));
    }
  }

  private boolean hasOperations() {
    return producer || consumer || !operations.isEmpty();
  }

  private Set<AclOperation> operationsOn(ResourceType type) {
    Set<AclOperation> all = EnumSet.noneOf(AclOperation.class);
    operations.forEach(name -> all.add(operation(name)));
    if (producer) {
      all.addAll(AclSyntax.ofProducer(type));
    }
    if (consumer) {
      all.addAll(AclSyntax.ofConsumer(type));
    }
    return all;
  }

  private Set<AclOperation> validOperationsOn(ResourcePattern resource) {
    ResourceType type = resource.resourceType();
    Set<AclOperation> wanted = operationsOn(type);
    require(!wanted.isEmpty(), "no operation is given for " + word(type) + " " + resource.name());
    Set<AclOperation> valid = AclSyntax.operationsOn(type);
    for (AclOperation operation : wanted) {
      require(
          valid.contains(operation),
          "operation %s does not apply to a %s, expected one of %s"
              .formatted(word(operation), word(type), words(valid)));
    }
    return wanted;
  }

  /** Accepts describe-configs, DESCRIBE_CONFIGS and DescribeConfigs. */
  private static AclOperation operation(String name) {
    Set<AclOperation> known =
        EnumSet.complementOf(EnumSet.of(AclOperation.UNKNOWN, AclOperation.ANY));
    for (AclOperation operation : known) {
      if (operation.name().replace("_", "").equalsIgnoreCase(name.replaceAll("[-_ ]", ""))) {
        return operation;
      }
    }
    throw CommandException.usage(
        "--operation is \"%s\", expected one of %s".formatted(Escape.of(name), words(known)));
  }

  private String host() {
    Optional<String> address = AclSyntax.host(host);
    require(address.isPresent(), "--host is \"" + host + "\", expected an IP address or *");
    return address.orElseThrow();
  }

  private static String word(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  private static String words(Set<AclOperation> operations) {
    return operations.stream().map(AclOptions::word).collect(Collectors.joining(", "));
  }

  private static void require(boolean isValid, String message) {
    if (!isValid) {
      throw CommandException.usage(Escape.of(message));
    }
  }
}
