package io.tidelog.embedded.isolated;

import io.tidelog.config.ConfigEdit;
import io.tidelog.config.ConfigLookup;
import io.tidelog.controller.ClusterControl;
import io.tidelog.controller.Controller;
import io.tidelog.controller.NewTopic;
import io.tidelog.controller.Outcome;
import io.tidelog.coordinator.group.GroupConfigs;
import io.tidelog.coordinator.group.GroupSettings;
import io.tidelog.embedded.bridge.AclSpec;
import io.tidelog.embedded.bridge.NodeSpec;
import io.tidelog.embedded.bridge.TopicSpec;
import io.tidelog.faults.Names;
import io.tidelog.faults.Waiting;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.Topic;
import java.security.GeneralSecurityException;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialUpsertion;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AlterUserScramCredentialsRequest;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.CreateAclsRequest;
import org.apache.kafka.common.requests.IncrementalAlterConfigsRequest;
import org.apache.kafka.common.requests.IncrementalAlterConfigsResponse;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;

/** Creates the builder's topics, users and ACLs through the controller, without a client. */
record Provisioning(CombinedNode node) {
  void apply(NodeSpec spec) {
    for (TopicSpec topic : spec.topics()) {
      createTopic(topic);
    }
    for (String user : spec.passwords().keySet()) {
      for (ScramMechanism mechanism : ScramMechanism.values()) {
        storeCredential(user, spec.passwords().get(user), mechanism);
      }
    }
    for (AclSpec acl : spec.acls()) {
      createAcl(binding(acl));
    }
  }

  void createTopic(TopicSpec spec) {
    NewTopic topic =
        NewTopic.named(spec.name()).withPartitions(spec.partitions()).withConfigs(spec.configs());
    String what = "creating topic " + spec.name();
    Outcome<?> outcome =
        Waiting.result(what, node.control().createTopics(List.of(topic), Controller.Mode.APPLY))
            .get(0);
    Optional<Topic> existing = node.cache().find(spec.name());
    if (!(outcome.error() instanceof TopicExistsException) || existing.isEmpty()) {
      require(outcome, "create topic " + spec.name());
    } else if (existing.get().partitionCount() != spec.partitions()) {
      throw new IllegalArgumentException(
          "Cannot create topic %s with %d partitions: it exists with %d."
              .formatted(spec.name(), spec.partitions(), existing.get().partitionCount()));
    }
  }

  void configureGroup(String group, Map<String, String> configs) {
    String what = "configuring group " + group;
    ConfigResource resource = ConfigLookup.group(group);
    ConfigEdit edit =
        current -> {
          Map<String, String> all = new HashMap<>(current);
          all.putAll(configs);
          new GroupConfigs(GroupSettings.of(node.cache().settings().explicit())).check(all);
          return all;
        };
    if (node.cluster().isEmpty()) {
      var altered = node.controller().alterConfigs(Map.of(resource, edit), Controller.Mode.APPLY);
      require(Waiting.result(what, altered).get(resource), "configure group " + group);
      return;
    }
    ClusterControl cluster = node.cluster().get();
    require(
        cluster.validateConfigs(Map.of(resource, edit)).get(resource), "configure group " + group);
    List<AlterConfigOp> sets =
        configs.entrySet().stream()
            .map(one ->
                new AlterConfigOp(
                    new ConfigEntry(one.getKey(), one.getValue()), AlterConfigOp.OpType.SET))
            .toList();
    var request =
        new IncrementalAlterConfigsRequest.Builder(
            List.of(resource), Map.of(resource, sets), false);
    var response =
        (IncrementalAlterConfigsResponse) Waiting.result(what, cluster.sendToController(request));
    ApiError error =
        IncrementalAlterConfigsResponse.fromResponseData(response.data()).get(resource);
    require(new Outcome<>(null, error.exception()), "configure group " + group);
  }

  private void storeCredential(String user, String password, ScramMechanism mechanism) {
    ScramCredentialUpsertion upsertion =
        new ScramCredentialUpsertion()
            .setName(user)
            .setMechanism(mechanism.type())
            .setIterations(mechanism.minIterations());
    try {
      ScramFormatter formatter = new ScramFormatter(mechanism);
      upsertion.setSalt(formatter.secureRandomBytes());
      upsertion.setSaltedPassword(
          formatter.saltedPassword(password, upsertion.salt(), upsertion.iterations()));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("This JVM cannot compute " + mechanism.mechanismName(), e);
    }
    var request = new AlterUserScramCredentialsRequestData().setUpsertions(List.of(upsertion));
    if (node.cluster().isPresent()) {
      sendToController(new AlterUserScramCredentialsRequest.Builder(request), "add user " + user);
      return;
    }
    require(
        Waiting.result("adding a user", node.controller().alterCredentials(request)).get(user),
        "add user " + user);
  }

  private static AclBinding binding(AclSpec acl) {
    AclOperation operation =
        Names.find(
            "operation",
            acl.operation(),
            EnumSet.complementOf(EnumSet.of(AclOperation.UNKNOWN, AclOperation.ANY)));
    ResourceType type =
        Names.find(
            "resource type",
            acl.resourceType(),
            EnumSet.complementOf(EnumSet.of(ResourceType.UNKNOWN, ResourceType.ANY)));
    String name = acl.resource();
    ResourcePattern pattern;
    if (type == ResourceType.CLUSTER && name.equals("*")) {
      pattern = new ResourcePattern(type, Resource.CLUSTER_NAME, PatternType.LITERAL);
    } else if (name.length() > 1 && name.endsWith("*")) {
      pattern =
          new ResourcePattern(type, name.substring(0, name.length() - 1), PatternType.PREFIXED);
    } else {
      pattern = new ResourcePattern(type, name, PatternType.LITERAL);
    }
    AclPermissionType permission = acl.allows() ? AclPermissionType.ALLOW : AclPermissionType.DENY;
    return new AclBinding(
        pattern, new AccessControlEntry("User:" + acl.user(), "*", operation, permission));
  }

  private void createAcl(AclBinding acl) {
    if (node.cluster().isPresent()) {
      var request =
          new CreateAclsRequestData().setCreations(List.of(CreateAclsRequest.aclCreation(acl)));
      sendToController(new CreateAclsRequest.Builder(request), "create the ACL " + acl);
      return;
    }
    Optional<ApiException> error =
        Waiting.result("creating an ACL", node.controller().createAcls(List.of(acl)))
            .get(0)
            .exception();
    require(new Outcome<>(null, error.orElse(null)), "create the ACL " + acl);
  }

  private void sendToController(AbstractRequest.Builder<?> request, String action) {
    var response =
        Waiting.result(
            "the request to " + action, node.cluster().orElseThrow().sendToController(request));
    response
        .errorCounts()
        .keySet()
        .forEach(error -> require(new Outcome<>(null, error.exception()), action));
  }

  private static void require(Outcome<?> outcome, String action) {
    if (outcome.isRejected()) {
      throw new IllegalArgumentException("Cannot " + action + ": " + outcome.error().getMessage());
    }
  }
}
