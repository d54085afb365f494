package io.tidelog.backup.client;

import io.tidelog.metadata.MetadataRecords;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.DescribeAclsRequest;
import org.apache.kafka.common.requests.DescribeAclsResponse;
import org.apache.kafka.common.requests.DescribeUserScramCredentialsRequest;
import org.apache.kafka.common.requests.DescribeUserScramCredentialsResponse;
import org.apache.kafka.metadata.authorizer.StandardAcl;
import org.apache.kafka.metadata.authorizer.StandardAclWithId;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/** Reads a cluster's ACLs, and the names of its SCRAM users. */
final class SourceSecurity {
  private final SourceCluster cluster;
  private final Notes omissions;
  private Cutter.Acls access = Cutter.Acls.READ;

  SourceSecurity(SourceCluster cluster, Notes omissions) {
    this.cluster = cluster;
    this.omissions = omissions;
  }

  /** How the last call of {@link #acls} went. */
  Cutter.Acls aclAccess() {
    return access;
  }

  List<ApiMessageAndVersion> acls() throws SourceException {
    Optional<DescribeAclsResponse> response =
        ask(
            new DescribeAclsRequest.Builder(AclBindingFilter.ANY),
            DescribeAclsResponse.class,
            acls -> acls.data().errorCode(),
            "ACLs",
            failure -> access = failure);
    List<ApiMessageAndVersion> records = new ArrayList<>();
    for (var resource : response.map(DescribeAclsResponse::acls).orElse(List.of())) {
      for (AclBinding acl : DescribeAclsResponse.aclBindings(List.of(resource))) {
        if (acl.isUnknown() || !acl.entry().principal().contains(":")) {
          omissions.add("These ACLs are invalid in Kafka 4.4, and are dropped", acl);
        } else {
          Uuid id = cluster.generatedId(acl.toString());
          records.add(
              MetadataRecords.version0(
                  new StandardAclWithId(id, StandardAcl.fromAclBinding(acl)).toRecord()));
        }
      }
    }
    return records;
  }

  void noteUsers() throws SourceException {
    // No names select all users. So does null, but then Kafka never responds if it denies access.
    var request =
        new DescribeUserScramCredentialsRequest.Builder(
            new DescribeUserScramCredentialsRequestData());
    ask(
            request,
            DescribeUserScramCredentialsResponse.class,
            users -> users.data().errorCode(),
            "the names of SCRAM users",
            failure -> {})
        .stream()
        .flatMap(users -> users.data().results().stream())
        .forEach(user ->
            omissions.add(
                "Passwords cannot be read, so create these SCRAM users again", user.user()));
  }

  /** Empty if the source lacks the feature, or does not show it to this user. */
  private <T extends AbstractResponse> Optional<T> ask(
      AbstractRequest.Builder<?> request,
      Class<T> type,
      Function<T, Short> errorOf,
      String what,
      Consumer<Cutter.Acls> ifUnread)
      throws SourceException {
    try {
      T response = cluster.askAny(request, type);
      SourceException.check(errorOf.apply(response), what);
      return Optional.of(response);
    } catch (SourceException e) {
      if (!(e.getCause() instanceof SecurityDisabledException)) {
        boolean isDenied = e.getCause() instanceof AuthorizationException;
        omissions.add(
            "Not copied, because " + e.reasonToOmit() + (isDenied ? " on the cluster" : ""), what);
        if (isDenied) {
          omissions.addUnreadable(
              "Groups may be missing, because the source lists all of them only with this permission",
              "Describe on the cluster");
        }
        ifUnread.accept(
            isDenied || e.getCause() instanceof UnsupportedVersionException
                ? Cutter.Acls.HIDDEN
                : Cutter.Acls.FAILED);
      }
      return Optional.empty();
    }
  }
}
