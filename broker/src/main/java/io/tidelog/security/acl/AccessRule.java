package io.tidelog.security.acl;

import java.util.ArrayList;
import java.util.List;

/**
 * The permissions that one API depends on.
 *
 * @param required what {@link RequestGate} checks, in this order, before the handler runs
 * @param inHandler what the handler checks, for example for each topic of the request
 */
public record AccessRule(List<Permission> required, List<Permission> inHandler) {
  static AccessRule requires(Permission... required) {
    return new AccessRule(List.of(required), List.of());
  }

  static AccessRule handlerChecks(Permission... inHandler) {
    return new AccessRule(List.of(), List.of(inHandler));
  }

  AccessRule andHandlerChecks(Permission... permissions) {
    List<Permission> all = new ArrayList<>(inHandler);
    all.addAll(List.of(permissions));
    return new AccessRule(required, all);
  }

  /** Whether serving the API needs no decision. */
  public boolean isEmpty() {
    return required.isEmpty() && inHandler.isEmpty();
  }

  boolean declares(Permission permission) {
    return required.contains(permission) || inHandler.contains(permission);
  }
}
