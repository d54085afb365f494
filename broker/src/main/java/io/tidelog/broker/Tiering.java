package io.tidelog.broker;

import io.tidelog.config.TierSettings;
import io.tidelog.disk.Internal;
import io.tidelog.replica.CombinedNode;
import io.tidelog.store.Surroundings;
import java.io.Closeable;
import java.io.IOException;
import java.util.ServiceLoader;

/**
 * Starts tiered storage. The module {@code tiered} provides it, and is loaded only if it is used.
 */
@Internal
public interface Tiering {
  /** Does not wait for the remote store. */
  Closeable start(CombinedNode node, Surroundings around) throws IOException;

  /** Has no effect on a node without a remote store. */
  static void startIfConfigured(CombinedNode node, Surroundings around, Parts parts)
      throws IOException {
    if (TierSettings.isEnabled(node.cache().settings())) {
      Tiering provider =
          ServiceLoader.load(Tiering.class, Tiering.class.getClassLoader())
              .findFirst()
              .orElseThrow(
                  () ->
                      new IOException(
                          "Tiered storage is configured, but tidelog-tiered is not on the class path"));
      parts.add(provider.start(node, around));
    }
  }
}
