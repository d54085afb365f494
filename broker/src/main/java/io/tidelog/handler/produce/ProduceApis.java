package io.tidelog.handler.produce;

import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Workers;
import io.tidelog.replica.Features;
import io.tidelog.replica.MetadataCache;
import io.tidelog.security.acl.AccessControl;
import java.util.Map;
import org.apache.kafka.common.protocol.ApiKeys;

/** The entry point of this package. */
public final class ProduceApis {
  private ProduceApis() {}

  public static Map<ApiKeys, RequestHandler> handlers(
      MetadataCache cache,
      AccessControl access,
      Transactions transactions,
      Workers workers,
      Features features) {
    ProduceHandler handler = new ProduceHandler(cache, transactions, access, workers, features);
    features.add(handler);
    return Map.of(ApiKeys.PRODUCE, handler);
  }
}
