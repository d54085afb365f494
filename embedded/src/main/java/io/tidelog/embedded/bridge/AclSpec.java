package io.tidelog.embedded.bridge;

import java.util.Objects;

/** An ACL to create, as the builder received it. */
public record AclSpec(
    boolean allows, String user, String operation, String resourceType, String resource) {
  public AclSpec {
    Objects.requireNonNull(user, "user");
    Objects.requireNonNull(operation, "operation");
    Objects.requireNonNull(resourceType, "resourceType");
    Objects.requireNonNull(resource, "resource");
  }
}
