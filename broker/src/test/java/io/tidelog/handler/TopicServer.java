package io.tidelog.handler;

import io.tidelog.controller.NewTopic;
import io.tidelog.coordinator.group.GroupSettings;
import io.tidelog.disk.Disk;
import io.tidelog.handler.admin.AdminApis;
import io.tidelog.handler.common.AdvertisedAddress;
import io.tidelog.handler.config.ConfigApis;
import io.tidelog.metadata.TestTopics;
import io.tidelog.net.NetEvents;
import io.tidelog.net.NetSettings;
import io.tidelog.net.Server;
import io.tidelog.net.TestGates;
import io.tidelog.protocol.Dispatcher;
import io.tidelog.protocol.Frames;
import io.tidelog.replica.Topic;
import io.tidelog.storage.store.StoreEvents;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;

/** The APIs about topics on a free loopback port, over a simulated disk, and a client of them. */
final class TopicServer implements AutoCloseable {
  private final TestTopics topics;
  private final Server server;
  private final RawClient client;

  private TopicServer(TestTopics topics, Server server) throws IOException {
    this.topics = topics;
    this.server = server;
    this.client = RawClient.connect(server.address());
  }

  /** A new broker without settings. */
  static TopicServer start() throws IOException {
    return start(new SimDisk(11), Map.of());
  }

  static TopicServer start(Disk disk, Map<String, String> settings) throws IOException {
    TestTopics topics = TestTopics.start(disk, settings);
    Dispatcher dispatcher =
        new RequestDispatcher(
            new Frames.NoFacts(),
            List.of(
                ConfigApis.handlers(topics.node(), GroupSettings.of(settings), Runnable::run),
                AdminApis.handlers(
                    topics.node(),
                    new Frames.NoFacts(),
                    AdvertisedAddress.AS_CONNECTED,
                    new Surroundings(
                        disk,
                        new SimClock(),
                        new SplittableRandom(1),
                        new Inline(),
                        StoreEvents.SILENT))));
    InetSocketAddress loopback = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    return new TopicServer(
        topics,
        Server.start(
            NetSettings.listeningOn(loopback).withLoops(1),
            dispatcher,
            NetEvents.NONE,
            System::nanoTime,
            TestGates.open()));
  }

  TestTopics topics() {
    return topics;
  }

  InetSocketAddress address() {
    return server.address();
  }

  /** Creates a topic without a request. */
  Topic create(String name, int partitions) {
    return topics.create(NewTopic.named(name).withPartitions(partitions));
  }

  /** Sends a request, encoded at its version, and decodes the answer. */
  <T extends AbstractResponse> T ask(AbstractRequest request, Class<T> type) throws IOException {
    return client.call(request, type);
  }

  /** As {@link #ask(AbstractRequest, Class)}, for a body at a version. */
  <T extends AbstractResponse> T ask(ApiKeys api, ApiMessage body, short version, Class<T> type)
      throws IOException {
    return ask(
        AbstractRequest.parseRequest(api, version, MessageUtil.toByteBufferAccessor(body, version))
            .request,
        type);
  }

  @Override
  public void close() throws IOException {
    client.close();
    server.close();
    topics.close();
  }

  private static final class Inline extends TestTopics.Still {
    @Override
    public void execute(Runnable work) {
      work.run();
    }
  }
}
