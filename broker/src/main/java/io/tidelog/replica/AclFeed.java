package io.tidelog.replica;

import io.tidelog.controller.Controller;
import io.tidelog.security.acl.ConfiguredAuthorizer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.controller.ControllerRequestContext;
import org.apache.kafka.image.AclsDelta;
import org.apache.kafka.image.AclsImage;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.authorizer.AclMutator;
import org.apache.kafka.server.authorizer.AclCreateResult;
import org.apache.kafka.server.authorizer.AclDeleteResult;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Connects an authorizer to the metadata log: it gets the stored ACLs and writes its changes. */
final class AclFeed implements TopicsListener, AclMutator {
  private static final Logger LOG = LoggerFactory.getLogger(AclFeed.class);

  private final ConfiguredAuthorizer authorizer;
  private final Controller controller;

  private AclFeed(ConfiguredAuthorizer authorizer, Controller controller) {
    this.authorizer = authorizer;
    this.controller = controller;
  }

  /**
   * Call this before any change is published.
   *
   * @param controller null in a cluster, where requests for changes go to the active controller
   */
  static void connect(ConfiguredAuthorizer authorizer, MetadataCache cache, Controller controller) {
    AclFeed feed = new AclFeed(authorizer, controller);
    AclsImage stored = cache.image().acls();
    if (!authorizer.usesMetadataLog() && !stored.isEmpty()) {
      LOG.warn(
          "Stored ACLs are not enforced: the metadata log holds {} ACL(s), but the configured authorizer does not read it.",
          stored.acls().size());
    }
    authorizer.load(stored, controller == null ? null : feed);
    cache.addListener(feed);
  }

  @Override
  public void changed(MetadataDelta delta, MetadataImage image) {
    if (delta.aclsDelta() != null) {
      AclsImage before = delta.image().acls();
      // The delta of a snapshot lists the unchanged ACLs too, and an authorizer rejects a known id.
      AclsDelta changes = new AclsDelta(before);
      delta
          .aclsDelta()
          .changes()
          .forEach((id, acl) -> {
            if (acl.isPresent() != before.acls().containsKey(id)) {
              changes.changes().put(id, acl);
            }
          });
      authorizer.apply(changes);
    }
  }

  @Override
  public CompletableFuture<List<AclCreateResult>> createAcls(
      ControllerRequestContext context, List<AclBinding> acls) {
    return controller.createAcls(acls);
  }

  @Override
  public CompletableFuture<List<AclDeleteResult>> deleteAcls(
      ControllerRequestContext context, List<AclBindingFilter> filters) {
    return controller.deleteAcls(filters);
  }
}
