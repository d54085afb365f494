package io.tidelog.simulation;

import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.replica.LogReplica;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData.AcknowledgementBatch;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData.AcquiredRecords;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** A member that accepts, releases, rejects and forgets the records of one partition. */
final class ShareConsumer extends Client {
  private static final byte GAP = 0;

  boolean isActive = true;

  private final ShareLedger ledger;
  private final History partition;
  private final String member;
  private List<AcknowledgementBatch> pending = new ArrayList<>();
  private int epoch;

  ShareConsumer(Simulation sim, ShareLedger ledger, String member) {
    super(sim);
    this.ledger = ledger;
    this.partition = ledger.partition;
    this.member = member;
  }

  void run() {
    if (!isActive) {
      return;
    }
    List<AcknowledgementBatch> sent = epoch == 0 ? List.of() : pending;
    pending = new ArrayList<>();
    boolean closes = epoch > 0 && events.fault(3);
    ShareFetchRequestData request =
        new ShareFetchRequestData()
            .setGroupId(ShareWorkload.GROUP)
            .setMemberId(member)
            .setShareSessionEpoch(closes ? -1 : epoch)
            .setMaxWaitMs(200)
            .setMaxRecords(events.random.nextInt(1, 30))
            .setBatchSize(events.random.nextInt(1, 10))
            .setShareAcquireMode((byte) events.random.nextInt(2));
    var topic = new ShareFetchRequestData.FetchTopic().setTopicId(partition.topic.id());
    topic
        .partitions()
        .add(
            new ShareFetchRequestData.FetchPartition()
                .setPartitionIndex(partition.index)
                .setAcknowledgementBatches(sent));
    request.topics().add(topic);
    int broker = stateOf(partition).leader;
    int lostTails = partition.lostTails;
    BitSet forbidden = isCurrentLeader(broker) ? ledger.confirmedSoFar() : new BitSet();
    send(
        partition,
        request,
        2,
        ShareFetchResponseData.class,
        response -> {
          if (lostTails != partition.lostTails) {
            reconnect();
            return;
          }
          epoch = closes ? 0 : epoch + 1;
          receive(broker, response, sent, forbidden);
        },
        this::reconnect);
  }

  /** As in Kafka, a replaced leader delivers until it hears of its successor. */
  private boolean isCurrentLeader(int broker) {
    PartitionLog log = broker < 0 ? null : sim.machine(broker).log(partition);
    return log != null
        && LogReplica.of(log).ledEpoch() == sim.controller.state(partition).leaderEpoch;
  }

  private void reconnect() {
    epoch = 0;
    run();
  }

  private void receive(
      int broker,
      ShareFetchResponseData response,
      List<AcknowledgementBatch> sent,
      BitSet forbidden) {
    if (errorOf(response.errorCode(), ApiKeys.SHARE_FETCH) != Errors.NONE) {
      backOff(this::reconnect);
      return;
    }
    for (var topic : response.responses()) {
      PartitionData data = topic.partitions().get(0);
      if (errorOf(data.acknowledgeErrorCode(), ApiKeys.SHARE_ACKNOWLEDGE) == Errors.NONE) {
        sent.stream()
            .filter(each -> each.acknowledgeTypes().get(0) != AcknowledgeType.RELEASE.id)
            .forEach(each -> ledger.confirmed(each.firstOffset()));
      }
      if (errorOf(data.errorCode(), ApiKeys.SHARE_FETCH) != Errors.NONE) {
        backOff(this::run);
        return;
      }
      process(broker, data, forbidden);
    }
    events.after(events.random.nextInt(events.fault(3) ? 1500 : 30), this::run);
  }

  private void process(int broker, PartitionData data, BitSet forbidden) {
    Map<Long, Entry> entries = new HashMap<>();
    for (var batch : ((MemoryRecords) data.records()).batches()) {
      Entry.allOf(batch).forEach(entry -> entries.put(entry.offset(), entry));
    }
    for (AcquiredRecords range : data.acquiredRecords()) {
      events.count(range.deliveryCount() > 1 ? "redelivery" : "delivery");
      for (long offset = range.firstOffset(); offset <= range.lastOffset(); offset++) {
        Entry entry = entries.get(offset);
        if (entry == null || entry.marker() != null) {
          acknowledge(offset, GAP);
          continue;
        }
        ledger.delivered(broker, entry, forbidden);
        if (events.percent(75)) {
          ledger.accepted(offset);
          acknowledge(offset, AcknowledgeType.ACCEPT.id);
        } else if (!events.fault(10)) {
          acknowledge(
              offset, (events.percent(70) ? AcknowledgeType.RELEASE : AcknowledgeType.REJECT).id);
        }
      }
    }
  }

  private void acknowledge(long offset, byte type) {
    pending.add(
        new AcknowledgementBatch()
            .setFirstOffset(offset)
            .setLastOffset(offset)
            .setAcknowledgeTypes(List.of(type)));
  }
}
