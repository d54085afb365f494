package io.tidelog.storage.store;

import io.tidelog.storage.producer.EndTransactionMarker.Outcome;
import io.tidelog.storage.producer.TransactionProtocol;
import io.tidelog.testkit.SimClock;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * Transactions of three producers that overlap each other and the ends of segments, some committed
 * and some aborted; and the records that count, by offset.
 */
final class TransactionalLife {
  private static final long ONE = 21;
  private static final long TWO = 22;
  private static final long THREE = 23;

  private final Writers writers = Writers.withKeys();
  private final Map<Long, Map<Long, String>> open = new HashMap<>();
  private final Map<Long, String> committed = new TreeMap<>();

  /**
   * The producers come back, each with a new epoch.
   *
   * @param times how often they did so before
   */
  static TransactionalLife afterRestart(int times) {
    TransactionalLife life = new TransactionalLife();
    for (int epoch = 0; epoch < 100 * (times + 1); epoch++) {
      life.writers.newEpoch(ONE);
      life.writers.newEpoch(TWO);
      life.writers.newEpoch(THREE);
    }
    return life;
  }

  TransactionalLife live(Lab lab, int rounds) throws IOException {
    for (int i = 0; i < rounds; i++) {
      send(lab, ONE);
      send(lab, TWO);
      end(lab, ONE, i % 2 == 0 ? Outcome.ABORT : Outcome.COMMIT, TransactionProtocol.V1);
      send(lab, THREE);
      send(lab, TWO);
      end(lab, TWO, i % 3 == 0 ? Outcome.COMMIT : Outcome.ABORT, TransactionProtocol.V1);
      end(lab, THREE, i % 4 < 2 ? Outcome.COMMIT : Outcome.ABORT, TransactionProtocol.V2);
    }
    return this;
  }

  private void send(Lab lab, long producer) throws IOException {
    Writers.Sent sent = writers.transactional(producer, 1, SimClock.START_MS);
    long offset = sent.to(lab.orders(), 0).baseOffset();
    open.computeIfAbsent(producer, first -> new TreeMap<>()).put(offset, sent.values().get(0));
  }

  private void end(Lab lab, long producer, Outcome outcome, TransactionProtocol protocol)
      throws IOException {
    lab.orders().appendMarker(writers.end(producer, outcome, protocol), 0);
    Map<Long, String> records = open.remove(producer);
    if (outcome == Outcome.COMMIT) {
      committed.putAll(records);
    }
  }

  Map<Long, String> committed() {
    return committed;
  }
}
