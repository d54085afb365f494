package io.tidelog.console.backend;

import io.tidelog.broker.node.BrokerInternals;
import io.tidelog.http.Routes;
import io.tidelog.http.Source;
import io.tidelog.http.User;
import io.tidelog.replica.CombinedNode;

/** Creates each user's view of the data. */
public final class Clusters {
  private final Source source;

  /** Null with a broker. */
  private final DirectoryBackend directory;

  /** Null without a broker. */
  private final BrokerClient client;

  private Clusters(Source source, DirectoryBackend directory, BrokerClient client) {
    this.source = source;
    this.directory = directory;
    this.client = client;
  }

  /** Reads nothing and starts no thread. */
  public static Clusters open(Routes routes, Source source) {
    if (source.live().isEmpty()) {
      return new Clusters(source, new DirectoryBackend(source), null);
    }
    BrokerInternals broker = source.live().get();
    BrokerClient client = new BrokerClient(broker.dispatcher(), broker.quotas());
    routes.onClose(client);
    return new Clusters(source, null, client);
  }

  public Cluster of(User user) {
    return new Cluster(
        client == null ? directory : new LiveBackend(node(), source.disk(), client, user), user);
  }

  /** The changes that this user can request. Only for a running broker. */
  public Changes changesBy(User user) {
    if (client == null) {
      throw new IllegalStateException("A data directory is read-only.");
    }
    return new Changes(client, new Nodes(node(), client, user), user);
  }

  private CombinedNode node() {
    return source.live().orElseThrow().node();
  }
}
