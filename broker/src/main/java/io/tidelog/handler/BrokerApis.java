package io.tidelog.handler;

import io.tidelog.coordinator.group.GroupSettings;
import io.tidelog.coordinator.group.Groups;
import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.handler.admin.AdminApis;
import io.tidelog.handler.admin.DescribeClusterHandler;
import io.tidelog.handler.common.AdvertisedAddress;
import io.tidelog.handler.common.ResponseBudget;
import io.tidelog.handler.config.ConfigApis;
import io.tidelog.handler.fetch.FetchApis;
import io.tidelog.handler.group.GroupApis;
import io.tidelog.handler.produce.ProduceApis;
import io.tidelog.handler.share.ShareApis;
import io.tidelog.handler.token.TokenApis;
import io.tidelog.handler.txn.TransactionApis;
import io.tidelog.protocol.BrokerFacts;
import io.tidelog.protocol.Dispatcher;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Workers;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.MetadataCache;
import io.tidelog.security.acl.ControllerRules;
import io.tidelog.storage.store.Surroundings;
import java.io.Closeable;
import java.net.InetSocketAddress;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.apache.kafka.clients.admin.EndpointType;
import org.apache.kafka.common.message.ApiMessageType.ListenerType;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** Creates the handlers of all APIs that a broker serves. */
public final class BrokerApis implements Closeable {
  private final Workers workers;
  private final FetchApis fetch;
  private final List<Map<ApiKeys, RequestHandler>> families;
  private final RequestDispatcher dispatcher;

  /**
   * The broker settings that handlers use.
   *
   * @param advertised the advertised address of each listener that has one, by listener name
   * @param groups decides which group protocols are enabled
   * @param fetchSessionSlots max.incremental.fetch.session.cache.slots
   * @param fetchMaxBytes fetch.max.bytes
   */
  public record Config(
      Map<String, InetSocketAddress> advertised,
      GroupSettings groups,
      int fetchSessionSlots,
      int fetchMaxBytes) {}

  public BrokerApis(
      CombinedNode node,
      Transactions transactions,
      Groups groups,
      BrokerFacts facts,
      Surroundings around,
      Config config) {
    workers = new Workers(around.platform());
    MetadataCache cache = node.cache();
    AdvertisedAddress address = new AdvertisedAddress(config.advertised());
    fetch =
        new FetchApis(
            node, address, config.fetchSessionSlots(), config.fetchMaxBytes(), around, workers);
    ShareApis shares =
        new ShareApis(node, groups::shareServices, config.fetchMaxBytes(), around, workers);
    node.features().add(shares);
    SlowRequests slow = new SlowRequests(cache, workers, node.access());
    ResponseBudget responses = new ResponseBudget(cache.limits().requestMemoryBytes());
    families =
        List.of(
            ProduceApis.handlers(cache, node.access(), transactions, workers, node.features()),
            slow.offload(fetch.handlers()),
            shares.handlers(),
            SaslApis.handlers(),
            TokenApis.handlers(node, around),
            slow.offload(
                GroupApis.handlers(
                    node, groups, transactions, config.groups(), address, responses)),
            slow.offload(
                TransactionApis.handlers(
                    node, transactions, groups, workers.compute()::executorFor, responses)),
            slow.offload(
                ConfigApis.handlers(
                    node, config.groups(), transactions, around, workers.disk()::executorFor)),
            slow.offload(AdminApis.handlers(node, facts, address, around)));
    dispatcher = new RequestDispatcher(facts, node.access(), families);
  }

  /**
   * Loads Kafka's message definitions, which takes a tenth of startup. Call it on another thread
   * while the main thread waits for the disk.
   */
  public static void preload() {
    ApiKeys.API_VERSIONS.latestVersion();
    // Otherwise the first request would initialize the error table on its event loop.
    Errors.NONE.code();
  }

  /** The dispatcher that all broker listeners share. */
  public Dispatcher dispatcher() {
    return dispatcher;
  }

  /**
   * The dispatcher for the controller listeners of a single node. It has the admin APIs, and none
   * of those between nodes.
   */
  public Dispatcher controllerDispatcher(
      CombinedNode node, BrokerFacts facts, Map<String, InetSocketAddress> advertised) {
    Map<ApiKeys, RequestHandler> handlers = new EnumMap<>(ApiKeys.class);
    families.forEach(handlers::putAll);
    handlers
        .keySet()
        .removeIf(api -> !api.inScope(ListenerType.CONTROLLER) || api == ApiKeys.FETCH);
    handlers.put(
        ApiKeys.DESCRIBE_CLUSTER,
        new DescribeClusterHandler(
            node.cache(),
            new AdvertisedAddress(advertised),
            node.access(),
            EndpointType.CONTROLLER));
    return new RequestDispatcher(
        facts, node.access(), ControllerRules::of, List.of(handlers), UnaryOperator.identity());
  }

  /** The threads that handlers use for slow work. {@link #close} leaves them running. */
  public Workers workers() {
    return workers;
  }

  /** Completes the fetches that wait for records. Later fetches do not wait. */
  @Override
  public void close() {
    fetch.close();
  }
}
