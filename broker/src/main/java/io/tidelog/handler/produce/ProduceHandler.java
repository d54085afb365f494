package io.tidelog.handler.produce;

import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.handler.common.LogErrors;
import io.tidelog.metrics.ProduceGauges;
import io.tidelog.protocol.EventLoop;
import io.tidelog.protocol.PeerFaults;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.Responder;
import io.tidelog.protocol.Workers;
import io.tidelog.replica.Features;
import io.tidelog.replica.MetadataCache;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.LoopHandler;
import io.tidelog.security.acl.Permission;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.requests.ProduceRequest;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Produce: starts a {@link ProduceOperation} with the append queue of the request's loop. */
final class ProduceHandler implements LoopHandler, ProduceGauges {
  private static final Logger LOG = LoggerFactory.getLogger(ProduceHandler.class);

  private final MetadataCache cache;
  private final Transactions transactions;
  private final LogErrors errors;
  private final PeerFaults faults;
  private final Map<EventLoop, AppendQueue> queues = new ConcurrentHashMap<>();
  private final AccessControl access;
  private final Features features;
  private final Function<EventLoop, AppendQueue> newQueue;

  ProduceHandler(
      MetadataCache cache,
      Transactions transactions,
      AccessControl access,
      Workers workers,
      Features features) {
    this.features = features;
    this.cache = cache;
    this.faults = new PeerFaults(LOG::info, cache.limits().reportingClock());
    this.transactions = transactions;
    this.errors = new LogErrors(cache);
    this.access = access;
    this.newQueue = loop -> new AppendQueue(loop, workers);
  }

  @Override
  public int delayedProduces() {
    return queues.values().stream().mapToInt(queue -> queue.delayed.get()).sum();
  }

  @Override
  public void listQuestions(Request request, BiConsumer<Permission, String> question) {
    ProduceRequestData data = request.body(ProduceRequest.class).data();
    for (TopicProduceData topic : data.topicData()) {
      cache
          .nameOf(topic.topicId(), topic.name())
          .ifPresent(name -> question.accept(Permission.WRITE_TOPIC, name));
    }
    if (data.transactionalId() != null) {
      question.accept(Permission.WRITE_TRANSACTIONAL_ID, data.transactionalId());
    }
  }

  @Override
  public void handle(Request request, Responder responder) {
    AppendQueue queue = queues.computeIfAbsent(request.loop(), newQueue);
    new ProduceOperation(request, responder, transactions, faults, access, queue, cache)
        .start(errors, features);
  }
}
