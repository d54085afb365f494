package io.tidelog.handler.admin;

import io.tidelog.controller.AclChanges;
import io.tidelog.handler.common.Background;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestFaults;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.MetadataCache;
import io.tidelog.security.acl.ConfiguredAuthorizer;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.CreateAclsResponseData.AclCreationResult;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.CreateAclsRequest;
import org.apache.kafka.common.requests.DeleteAclsRequest;
import org.apache.kafka.common.requests.DeleteAclsResponse;
import org.apache.kafka.common.requests.DescribeAclsRequest;
import org.apache.kafka.common.requests.DescribeAclsResponse;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.server.authorizer.AclCreateResult;

/**
 * DescribeAcls, CreateAcls and DeleteAcls on a broker with an authorizer. The authorizer stores the
 * ACLs; StandardAuthorizer has applied a change before the response is sent.
 *
 * @param background calls the authorizer, which may scan all ACLs or wait for its own storage
 */
record AclHandler(MetadataCache cache, ConfiguredAuthorizer authorizer, Executor background)
    implements RequestHandler {
  @Override
  public void handle(Request request, Responder responder) {
    Background.run(
        background,
        responder,
        () -> {
          switch (request.apiKey()) {
            case DESCRIBE_ACLS -> responder.complete(describe(request));
            case CREATE_ACLS -> responder.completeWhenDone(create(request));
            case DELETE_ACLS -> responder.completeWhenDone(delete(request));
            default -> throw new IllegalArgumentException(request.apiKey() + " is not an ACL API");
          }
        });
  }

  private DescribeAclsResponseData describe(Request request) {
    AclBindingFilter filter = request.body(DescribeAclsRequest.class).filter();
    return new DescribeAclsResponseData()
        .setResources(DescribeAclsResponse.aclsResources(authorizer.acls(filter)));
  }

  private CompletableFuture<CreateAclsResponseData> create(Request request) {
    List<AclBinding> all = bindings(request.body(CreateAclsRequest.class));
    List<AclBinding> valid = all.stream().filter(acl -> check(acl).isSuccess()).toList();
    AclChanges.checkLimits(cache.image(), valid);
    return authorizer
        .createAcls(request, valid)
        .thenApply(created -> {
          Iterator<AclCreateResult> results = created.iterator();
          CreateAclsResponseData body = new CreateAclsResponseData();
          for (AclBinding acl : all) {
            ApiError error = check(acl);
            if (error.isSuccess()) {
              error = results.next().exception().map(ApiError::fromThrowable).orElse(ApiError.NONE);
            }
            body.results()
                .add(
                    new AclCreationResult()
                        .setErrorCode(error.error().code())
                        .setErrorMessage(error.message()));
          }
          return body;
        });
  }

  private static List<AclBinding> bindings(CreateAclsRequest request) {
    try {
      return request.aclCreations().stream().map(CreateAclsRequest::aclBinding).toList();
    } catch (IllegalArgumentException onlyForFilters) {
      throw new InvalidRequestException("Invalid ACL: " + onlyForFilters.getMessage());
    }
  }

  private static ApiError check(AclBinding acl) {
    ResourcePattern resource = acl.pattern();
    if (resource.resourceType() == ResourceType.CLUSTER
        && !resource.name().equals(Resource.CLUSTER_NAME)) {
      return new ApiError(
          Errors.INVALID_REQUEST,
          "The name of the cluster resource must be " + Resource.CLUSTER_NAME + ".");
    }
    return resource.name().isEmpty()
        ? new ApiError(Errors.INVALID_REQUEST, "The ACL's resource name is empty.")
        : ApiError.NONE;
  }

  private CompletableFuture<DeleteAclsResponseData> delete(Request request) {
    List<AclBindingFilter> filters = request.body(DeleteAclsRequest.class).filters();
    try {
      AclChanges.checkFilters(cache.image(), filters);
    } catch (InvalidRequestException e) {
      throw RequestFaults.rejected(request, e);
    }
    return authorizer
        .deleteAcls(request, filters)
        .thenApply(results ->
            new DeleteAclsResponseData()
                .setFilterResults(results.stream().map(DeleteAclsResponse::filterResult).toList()));
  }
}
