package io.tidelog.handler;

import io.tidelog.coordinator.group.GroupConfigs;
import io.tidelog.coordinator.group.GroupSettings;
import io.tidelog.coordinator.group.Groups;
import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.protocol.BrokerFacts;
import io.tidelog.protocol.OfferedApis;
import io.tidelog.replica.Topics;
import io.tidelog.store.Surroundings;
import java.io.Closeable;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Executor;

/**
 * Creates the handlers of all APIs that a broker serves. Internal: not part of the released API.
 */
public final class BrokerApis implements Closeable {
  private final FetchHandler fetch;
  private final OfferedApis dispatcher;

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
      Topics topics,
      Transactions transactions,
      Groups groups,
      BrokerFacts facts,
      Surroundings around,
      Config config) {
    AdvertisedAddress address = new AdvertisedAddress(config.advertised());
    Executor background = around.scheduler()::execute;
    FetchSessions sessions =
        new FetchSessions(
            config.fetchSessionSlots(),
            around.clock(),
            new SplittableRandom(around.random().nextLong()));
    fetch = new FetchHandler(topics, address, sessions, config.fetchMaxBytes());
    OfferedApis.Builder apis = OfferedApis.builder(facts);
    DataApis.offer(apis, topics, transactions, fetch, background);
    TopicApis.offer(apis, topics, address);
    ClusterApis.offer(apis, topics, address, around.clock());
    ClusterApis.offerFeatures(apis, topics, facts);
    ClusterApis.offerUsers(apis, topics, background);
    TopicApis.offerConfigs(apis, topics, new GroupConfigs(config.groups()), List.of());
    TopicApis.offerLogDirs(apis, topics, around.disk(), background);
    GroupApis.offer(apis, groups, transactions, topics, address);
    TransactionApis.offer(apis, transactions, groups, topics);
    if (config.groups().offersConsumerProtocol()) {
      GroupApis.offerConsumerProtocol(apis, groups, topics);
    }
    if (config.groups().offersStreamsProtocol()) {
      GroupApis.offerStreamsProtocol(apis, groups, topics);
    }
    dispatcher = apis.build();
  }

  /**
   * Loads Kafka's message definitions, which takes a tenth of startup. Call it on another thread
   * while the main thread waits for the disk.
   */
  public static void preload() {
    OfferedApis.load();
  }

  /** The dispatcher that all listeners share. */
  public OfferedApis dispatcher() {
    return dispatcher;
  }

  /** Completes the fetches that wait for records. Later fetches do not wait. */
  @Override
  public void close() {
    fetch.close();
  }
}
