package io.tidelog.console.backend;

import io.tidelog.broker.BrokerInternals;
import io.tidelog.console.http.Routes;
import io.tidelog.console.http.Source;
import io.tidelog.console.http.User;

/** Creates each user's view of the data. */
public final class Clusters {
  private final Backend backend;
  private final BrokerClient client;

  private Clusters(Backend backend, BrokerClient client) {
    this.backend = backend;
    this.client = client;
  }

  /** Reads nothing and starts no thread. */
  public static Clusters open(Routes routes, Source source) {
    if (source.live().isEmpty()) {
      return new Clusters(new DirectoryBackend(source), null);
    }
    BrokerInternals broker = source.live().get();
    BrokerClient client = new BrokerClient(broker.dispatcher(), broker.quotas());
    routes.onClose(client);
    return new Clusters(new LiveBackend(broker.node(), source.disk(), client), client);
  }

  public Cluster of(User user) {
    return new Cluster(backend, user);
  }

  /** The changes that this user can request. Only for a running broker. */
  public Changes changesBy(User user) {
    if (client == null) {
      throw new IllegalStateException("A data directory is read-only.");
    }
    return new Changes(client, backend.peers(), user);
  }
}
