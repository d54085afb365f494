package io.tidelog.registry.node;

import io.tidelog.feature.NodeFeature;
import io.tidelog.feature.RegistrySpec;

/** Starts the registry's state. Its host serves the API, once the broker is ready. */
public final class RegistryProvider implements NodeFeature.Provider {
  @Override
  public String name() {
    return RegistrySpec.NAME;
  }

  @Override
  public NodeFeature start(NodeFeature.Host host) {
    return new NodeRegistry(host.node(), host.groups(), host.around().clock());
  }
}
