package io.tidelog.replica;

import io.tidelog.config.ConfigLookup;
import io.tidelog.config.ServerSettings;
import io.tidelog.controller.TopicAdmin;
import io.tidelog.metadata.NodeIdentity;
import io.tidelog.store.LogStore;
import io.tidelog.store.Surroundings;
import java.io.IOException;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.image.MetadataImage;

/** The former entry point of {@link CombinedNode}, until all callers have switched. */
public final class Topics extends CombinedNode {
  private Topics(CombinedNode node) {
    super(node.cache(), node.controller(), node.logDirs());
  }

  public static Topics open(
      LogStore store, NodeIdentity node, ServerSettings settings, Surroundings around)
      throws IOException {
    return new Topics(CombinedNode.open(store, node, settings, around));
  }

  public Optional<Topic> find(String name) {
    return cache().find(name);
  }

  public Optional<Topic> find(Uuid id) {
    return cache().find(id);
  }

  public Collection<Topic> all() {
    return cache().all();
  }

  public MetadataImage image() {
    return cache().image();
  }

  public NodeIdentity node() {
    return cache().node();
  }

  public ServerSettings settings() {
    return cache().settings();
  }

  public ConfigLookup configs() {
    return cache().configs();
  }

  public LogDirAssignments places() {
    return logDirs();
  }

  public TopicAdmin admin() {
    return new TopicAdmin(controller());
  }

  public CompletableFuture<Topic> findOrCreate(String name) {
    return autoCreator().findOrCreate(name);
  }

  public void addListener(TopicsListener listener) {
    cache().addListener(listener);
  }

  public CompletableFuture<Long> nextProducerId() {
    return controller().nextProducerId();
  }
}
