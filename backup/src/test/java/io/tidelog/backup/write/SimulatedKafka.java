package io.tidelog.backup.write;

import io.tidelog.backup.client.SourceCluster;
import io.tidelog.backup.format.LogId;
import io.tidelog.storage.view.LogView;
import io.tidelog.storage.view.ReadUpTo;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.DescribeConfigsResponse;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ListGroupsResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.ListOffsetsResponse;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.requests.OffsetFetchResponse;

/** Serves {@link SimulatedLogs} to a client, with one group that reads them. */
final class SimulatedKafka implements SourceCluster.Transport {
  static final String GROUP = "readers";
  private static final Node BROKER = new Node(1, "broker", 9092);

  /** Runs before each request. */
  interface Hook {
    void run() throws IOException;
  }

  Hook beforeRequest = () -> {};
  long fetchedBytes;

  /** As if each topic were compacted only while no client looks. */
  boolean showsCompaction = true;

  private final SimulatedLogs logs;
  private final SplittableRandom random;
  private final LocalReader reader = new LocalReader();
  private final Map<LogId, Long> commits = new HashMap<>();

  SimulatedKafka(SimulatedLogs logs, SplittableRandom random) {
    this.logs = logs;
    this.random = random;
  }

  SourceCluster connect() throws IOException {
    return new SourceCluster(this, List.of(new Node(-1, "broker", 9092)), 600_000);
  }

  void change() throws IOException {
    String topic = SimulatedLogs.TOPICS.get(random.nextInt(2));
    LogView view = logs.log(topic).view();
    switch (random.nextInt(20)) {
      case 0 -> commits.remove(logs.idOf(topic));
      case 1, 2, 3 -> commits.put(logs.idOf(topic), random.nextLong(view.start(), view.end() + 1));
      default -> logs.change();
    }
  }

  /** By topic. A truncation may have left one beyond the end. */
  Map<String, Long> commits() {
    Map<String, Long> byTopic = new TreeMap<>();
    for (String topic : SimulatedLogs.TOPICS) {
      byTopic.compute(topic, (name, none) -> commits.get(logs.idOf(name)));
    }
    return byTopic;
  }

  @Override
  public CompletableFuture<AbstractResponse> send(Node broker, AbstractRequest.Builder<?> builder) {
    AbstractRequest request = builder.build();
    try {
      beforeRequest.run();
      return CompletableFuture.completedFuture(
          switch (request.apiKey()) {
            case METADATA -> metadata();
            case DESCRIBE_CONFIGS -> configs();
            case LIST_OFFSETS -> offsets((ListOffsetsRequest) request);
            case LIST_GROUPS -> groups();
            case OFFSET_FETCH -> committed();
            case FETCH -> fetch((FetchRequest) request);
            default -> request.getErrorResponse(0, Errors.CLUSTER_AUTHORIZATION_FAILED.exception());
          });
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private MetadataResponse metadata() {
    MetadataResponseData data = new MetadataResponseData().setClusterId("cluster");
    data.brokers()
        .add(
            new MetadataResponseData.MetadataResponseBroker()
                .setNodeId(BROKER.id())
                .setHost(BROKER.host())
                .setPort(BROKER.port()));
    for (String topic : SimulatedLogs.TOPICS) {
      data.topics()
          .add(
              new MetadataResponseData.MetadataResponseTopic()
                  .setName(topic)
                  .setTopicId(logs.idOf(topic).topicId())
                  .setTopicAuthorizedOperations(1 << AclOperation.READ.code())
                  .setPartitions(
                      List.of(
                          new MetadataResponseData.MetadataResponsePartition()
                              .setLeaderId(BROKER.id())
                              .setLeaderEpoch(logs.epoch()))));
    }
    return new MetadataResponse(data, ApiKeys.METADATA.latestVersion());
  }

  private DescribeConfigsResponse configs() {
    DescribeConfigsResponseData data = new DescribeConfigsResponseData();
    for (String topic : SimulatedLogs.TOPICS) {
      var result = new DescribeConfigsResponseData.DescribeConfigsResult().setResourceName(topic);
      Map<String, String> configs = new HashMap<>(SimulatedLogs.configsOf(topic));
      configs.keySet().removeIf(name -> !showsCompaction);
      configs.putIfAbsent("cleanup.policy", "delete");
      configs.forEach((name, value) ->
          result
              .configs()
              .add(
                  new DescribeConfigsResponseData.DescribeConfigsResourceResult()
                      .setName(name)
                      .setValue(value)));
      data.results().add(result);
    }
    return new DescribeConfigsResponse(data);
  }

  private ListOffsetsResponse offsets(ListOffsetsRequest request) {
    ListOffsetsResponseData data = new ListOffsetsResponseData();
    for (var topic : request.topics()) {
      var asked = topic.partitions().get(0);
      LogView view = logs.log(topic.name()).view();
      long end = request.data().isolationLevel() == 0 ? view.end() : view.stable();
      var partition =
          new ListOffsetsResponseData.ListOffsetsPartitionResponse()
              .setErrorCode(errorOf(asked.currentLeaderEpoch()).code())
              .setOffset(
                  asked.timestamp() == ListOffsetsRequest.EARLIEST_TIMESTAMP ? view.start() : end);
      data.topics()
          .add(
              new ListOffsetsResponseData.ListOffsetsTopicResponse()
                  .setName(topic.name())
                  .setPartitions(List.of(partition)));
    }
    return new ListOffsetsResponse(data);
  }

  private Errors errorOf(int leaderEpoch) {
    return leaderEpoch == logs.epoch() ? Errors.NONE : Errors.FENCED_LEADER_EPOCH;
  }

  private static ListGroupsResponse groups() {
    var group = new ListGroupsResponseData.ListedGroup().setGroupId(GROUP).setGroupState("Empty");
    return new ListGroupsResponse(new ListGroupsResponseData().setGroups(List.of(group)));
  }

  private OffsetFetchResponse committed() {
    var group = new OffsetFetchResponseData.OffsetFetchResponseGroup().setGroupId(GROUP);
    commits()
        .forEach((topic, offset) ->
            group
                .topics()
                .add(
                    new OffsetFetchResponseData.OffsetFetchResponseTopics()
                        .setName(topic)
                        .setPartitions(
                            List.of(
                                new OffsetFetchResponseData.OffsetFetchResponsePartitions()
                                    .setCommittedOffset(offset)))));
    return new OffsetFetchResponse(
        new OffsetFetchResponseData().setGroups(List.of(group)),
        ApiKeys.OFFSET_FETCH.latestVersion());
  }

  /** In small pieces, so that the logs can change inside a copy. */
  private FetchResponse fetch(FetchRequest request) throws IOException {
    FetchResponseData data = new FetchResponseData();
    for (var topic : request.data().topics()) {
      var asked = topic.partitions().get(0);
      LogView view = logs.log(topic.topic()).view();
      Errors error = errorOf(asked.currentLeaderEpoch());
      ByteBuffer records = ByteBuffer.allocate(0);
      if (!topic.topicId().equals(logs.idOf(topic.topic()).topicId())) {
        error = Errors.UNKNOWN_TOPIC_ID;
      } else if (asked.fetchOffset() < view.start() || asked.fetchOffset() > view.end()) {
        error = Errors.OFFSET_OUT_OF_RANGE;
      } else if (error == Errors.NONE) {
        ByteBuffer read =
            reader.take(
                logs.log(topic.topic()).read(asked.fetchOffset(), 400, ReadUpTo.HIGH_WATERMARK));
        records = ByteBuffer.allocate(read.remaining()).put(read).flip();
      }
      fetchedBytes += records.remaining();
      data.responses()
          .add(
              new FetchResponseData.FetchableTopicResponse()
                  .setTopicId(topic.topicId())
                  .setPartitions(
                      List.of(
                          new FetchResponseData.PartitionData()
                              .setErrorCode(error.code())
                              .setRecords(MemoryRecords.readableRecords(records)))));
    }
    return FetchResponse.of(data);
  }
}
