package io.tidelog.simulation;

import io.tidelog.metrics.ShareProbe;
import io.tidelog.metrics.ShareWindow;
import io.tidelog.protocol.SliceRecords;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.InitializeShareGroupStateRequestData;
import org.apache.kafka.common.message.InitializeShareGroupStateResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.server.common.ShareVersion;

/**
 * A share group that consumes every partition, on the real share partitions and share coordinator.
 * It checks that:
 *
 * <ol>
 *   <li>no record is delivered after its acknowledgement has succeeded, except by a leader that was
 *       already replaced;
 *   <li>when the faults stop, the group finishes every partition;
 *   <li>every record that was not deleted or aborted was accepted or has a dead letter.
 * </ol>
 */
final class ShareWorkload extends Client implements Workload {
  static final String GROUP = "workers";

  /** These can destroy committed records, and with them the stored state. */
  static final Set<Fault> DESTRUCTIVE =
      Set.of(
          Fault.DAMAGE,
          Fault.LAST_COPY_DAMAGE,
          Fault.LAST_LEADER,
          Fault.EMPTY_DISK,
          Fault.LOST_MARKER);

  private static final Scenario.TopicPlan STATE = plan(Topic.SHARE_GROUP_STATE_TOPIC_NAME, 11);
  private static final Scenario.TopicPlan LETTERS = plan("dlq.letters", 12);

  private final List<ShareLedger> ledgers = new ArrayList<>();
  private final List<ShareConsumer> consumers = new ArrayList<>();
  private boolean isReadingLetters;
  private boolean isChecked;

  ShareWorkload(Simulation sim) {
    super(sim);
  }

  private static Scenario.TopicPlan plan(String name, int number) {
    Map<String, String> configs =
        Map.of(
            "min.insync.replicas", "2",
            "retention.ms", "-1",
            "errors.deadletterqueue.group.enable", Boolean.toString(!name.startsWith("__")));
    return new Scenario.TopicPlan(name, new Uuid(7, number), 1, configs);
  }

  @Override
  public Map<String, String> settings() {
    return Map.of(
        "share.coordinator.state.topic.num.partitions", "1",
        "share.coordinator.snapshot.update.records.per.snapshot", "20",
        "group.share.min.record.lock.duration.ms", "1000",
        "group.share.record.lock.duration.ms", "1000");
  }

  @Override
  public List<Scenario.TopicPlan> topics() {
    return List.of(STATE, LETTERS);
  }

  @Override
  public void start() {
    Map<String, String> configs = new TreeMap<>();
    configs.put("share.auto.offset.reset", "earliest");
    configs.put("share.isolation.level", "read_committed");
    configs.put("share.delivery.count.limit", Integer.toString(events.random.nextInt(2, 6)));
    configs.put("share.partition.max.record.locks", "100");
    configs.put("errors.deadletterqueue.topic.name", LETTERS.name());
    configs.put("errors.deadletterqueue.copy.record.enable", Boolean.toString(events.percent(70)));
    configs.put("tidelog.share.redelivery.delay.ms", events.percent(50) ? "0" : "100");
    List<ApiMessage> records = new ArrayList<>();
    records.add(
        new FeatureLevelRecord()
            .setName(ShareVersion.FEATURE_NAME)
            .setFeatureLevel(ShareVersion.SV_2.featureLevel()));
    configs.forEach((name, value) ->
        records.add(
            new ConfigRecord()
                .setResourceType(ConfigResource.Type.GROUP.id())
                .setResourceName(GROUP)
                .setName(name)
                .setValue(value)));
    sim.controller.write(records);
    for (History partition : sim.partitions) {
      if (!partition.topic.isInternal()) {
        initialize(partition);
        ShareLedger ledger = new ShareLedger(events, partition);
        ledgers.add(ledger);
        partition.whenTruncated.add(ledger::truncated);
        sim.partition(STATE.id(), 0).whenTruncated.add(end -> ledger.stateTruncated());
        for (int i = 0; i < 2; i++) {
          consumers.add(new ShareConsumer(sim, ledger, "member-" + consumers.size()));
        }
      }
    }
    consumers.forEach(ShareConsumer::run);
  }

  /** What the group coordinator does. A late copy of this request would reset the partition. */
  private void initialize(History partition) {
    var state =
        new InitializeShareGroupStateRequestData.PartitionData()
            .setPartition(partition.index)
            .setStateEpoch(1)
            .setStartOffset(-1);
    var request =
        new InitializeShareGroupStateRequestData()
            .setGroupId(GROUP)
            .setTopics(
                List.of(
                    new InitializeShareGroupStateRequestData.InitializeStateData()
                        .setTopicId(partition.topic.id())
                        .setPartitions(List.of(state))));
    boolean[] isDone = {false};
    attempt(request, () -> isDone[0] = true);
    long deadlineMs = events.nowMs() + 10_000;
    while (!isDone[0]) {
      events.check(events.nowMs() < deadlineMs, "The state of %s was not initialized", partition);
      events.runNext();
    }
  }

  private void attempt(InitializeShareGroupStateRequestData request, Runnable then) {
    Runnable retry = () -> attempt(request, then);
    send(
        sim.partition(STATE.id(), 0),
        request,
        0,
        InitializeShareGroupStateResponseData.class,
        response -> {
          if (response.results().get(0).partitions().get(0).errorCode() == 0) {
            then.run();
          } else {
            backOff(retry);
          }
        },
        retry);
  }

  @Override
  public boolean load(ApiMessage response) {
    boolean isWhole = true;
    if (response instanceof ShareFetchResponseData fetched) {
      for (var topic : fetched.responses()) {
        for (var partition : topic.partitions()) {
          if (partition.records() instanceof SliceRecords slice) {
            ByteBuffer bytes = ByteBuffer.allocate(slice.sizeInBytes());
            try {
              isWhole &= slice.copyTo(bytes);
            } catch (IOException e) {
              isWhole = false;
            } finally {
              slice.release();
            }
            partition.setRecords(MemoryRecords.readableRecords(bytes.flip()));
          }
        }
      }
    }
    return isWhole;
  }

  @Override
  public String awaited() {
    if (isReadingLetters) {
      return isChecked ? null : "a read of the dead letters";
    }
    for (ShareLedger ledger : ledgers) {
      ShareWindow window = windowOf(ledger.partition);
      if (window == null || window.startOffset() < ledger.partition.end()) {
        return "the share group to finish " + ledger.partition + ", which is at " + window;
      }
    }
    ledgers.forEach(ShareLedger::finished);
    consumers.forEach(consumer -> consumer.isActive = false);
    isReadingLetters = true;
    readLetters(0, sim.partition(LETTERS.id(), 0).end());
    return awaited();
  }

  private ShareWindow windowOf(History partition) {
    int leader = sim.controller.state(partition).leader;
    if (leader < 0 || sim.machine(leader).components == null) {
      return null;
    }
    return sim.machine(leader).components.node().features().find(ShareProbe.class).stream()
        .flatMap(probe -> probe.windows(GROUP::equals, 5).stream())
        .filter(each -> each.topic().equals(partition.topic.name()))
        .filter(each -> each.partition() == partition.index)
        .findAny()
        .orElse(null);
  }

  private void readLetters(long offset, long end) {
    if (offset >= end) {
      // A power cut takes unflushed dead letters like any other records.
      sim.partition(LETTERS.id(), 0).lostRecords.forEach(this::read);
      sim.partition(LETTERS.id(), 0).unseenRecords.forEach(this::read);
      ledgers.forEach(ShareLedger::checkNothingIsLost);
      isChecked = true;
      return;
    }
    var position =
        new FetchRequestData.FetchPartition().setFetchOffset(offset).setPartitionMaxBytes(1 << 20);
    var topic =
        new FetchRequestData.FetchTopic().setTopicId(LETTERS.id()).setPartitions(List.of(position));
    send(
        sim.partition(LETTERS.id(), 0),
        new FetchRequestData().setTopics(List.of(topic)),
        15,
        FetchResponseData.class,
        response -> {
          long next = offset;
          var data = response.responses().get(0).partitions().get(0);
          if (data.records() instanceof MemoryRecords records) {
            for (var batch : records.batches()) {
              Entry.allOf(batch).forEach(this::read);
              next = batch.nextOffset();
            }
          }
          long from = next;
          backOff(() -> readLetters(from, end));
        },
        () -> readLetters(offset, end));
  }

  private void read(Entry letter) {
    Map<String, String> headers = new HashMap<>();
    for (Header header : letter.headers()) {
      headers.put(header.key(), new String(header.value(), StandardCharsets.UTF_8));
    }
    String source = headers.get("__dlq.errors.topic") + "-" + headers.get("__dlq.errors.partition");
    for (ShareLedger ledger : ledgers) {
      if (ledger.partition.toString().equals(source)) {
        ledger.deadLetter(Long.parseLong(headers.get("__dlq.errors.offset")), letter);
      }
    }
  }
}
