package io.tidelog.cluster.controller;

import io.tidelog.cluster.net.NodeContext;
import io.tidelog.controller.DelegationTokens;
import io.tidelog.replica.TopicsListener;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.security.token.delegation.internals.DelegationTokenCache;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;

/** Fills the cache in which QuorumController finds a token by its HMAC. */
record TokenCache(NodeContext context, DelegationTokenCache contents) implements TopicsListener {
  TokenCache(NodeContext context) {
    this(context, new DelegationTokenCache(List.of()));
  }

  /** Null if tokens are disabled. */
  String secretKey() {
    return DelegationTokens.areEnabled(context.settings())
        ? context.settings().text("delegation.token.secret.key")
        : null;
  }

  @Override
  public void changed(MetadataDelta delta, MetadataImage image) {
    if (delta.delegationTokenDelta() == null || secretKey() == null) {
      return;
    }
    DelegationTokens signer =
        DelegationTokens.readOnly(context.settings(), context.around().clock());
    delta
        .delegationTokenDelta()
        .changes()
        .forEach((id, token) ->
            token.ifPresentOrElse(
                data -> contents.updateCache(signer.withHmac(data.tokenInformation()), Map.of()),
                () -> contents.removeCache(id)));
  }
}
