package io.tidelog.security.acl;

import io.tidelog.protocol.Request;
import java.util.Optional;
import org.apache.kafka.common.resource.ResourceType;

/** The access control of a broker without {@code authorizer.class.name}. */
final class NoAuthorizer implements AccessControl {
  @Override
  public boolean isEnforced() {
    return false;
  }

  @Override
  public boolean allows(Request request, Permission permission, String resource) {
    return true;
  }

  @Override
  public boolean allowsQuietly(Request request, Permission permission, String resource) {
    return true;
  }

  @Override
  public boolean allowsAny(Request request, Permission permission) {
    return true;
  }

  @Override
  public int authorizedOperations(Request request, ResourceType type, String resource) {
    return AllOperations.on(type);
  }

  @Override
  public long aclVersion() {
    return 0;
  }

  @Override
  public Optional<ConfiguredAuthorizer> authorizer() {
    return Optional.empty();
  }
}
