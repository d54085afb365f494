package io.tidelog.handler;

import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.protocol.EventLoop;
import io.tidelog.protocol.PeerFaults;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.Topics;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Appends what producers send: at most one batch for each partition, straight from the receive
 * buffer. See {@link ProduceRun} for one request.
 */
public final class ProduceHandler implements RequestHandler {
  private static final Logger LOG = LoggerFactory.getLogger(ProduceHandler.class);

  private final Topics topics;
  private final Transactions transactions;
  private final EngineErrors errors;
  private final PeerFaults faults = new PeerFaults(LOG::info, System::nanoTime);
  private final Map<EventLoop, AppendQueue> queues = new ConcurrentHashMap<>();

  public ProduceHandler(Topics topics, Transactions transactions) {
    this.topics = topics;
    this.transactions = transactions;
    this.errors = new EngineErrors(topics);
  }

  @Override
  public void handle(Request request, Responder answer) {
    AppendQueue queue = queues.computeIfAbsent(request.loop(), AppendQueue::new);
    new ProduceRun(request, answer, errors, faults, transactions).start(topics, queue);
  }
}
