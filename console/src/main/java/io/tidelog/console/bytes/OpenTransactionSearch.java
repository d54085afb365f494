package io.tidelog.console.bytes;

import io.tidelog.storage.producer.ActiveProducer;
import io.tidelog.storage.producer.ProducerState;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Finds the producers with an open transaction. A broker knows them. In a directory they come from
 * the newest producer snapshot and the batches after it, which after a crash can be a whole
 * segment. That replay therefore runs on its own thread, and the page polls for it.
 */
final class OpenTransactionSearch {
  private static final long WAIT_MS = 400;

  private record Key(Path directory, long endOffset) {}

  private Key key;
  private FutureTask<List<ActiveProducer>> replay;

  /** The producers by first offset of their transaction; empty while the search is running. */
  Optional<List<ActiveProducer>> of(InspectedLog log) throws IOException {
    if (log.live() != null) {
      boolean isAllStable = log.offsets().stable() == log.offsets().end();
      return Optional.of(
          isAllStable ? List.of() : open(log.live().transactions().activeProducers()));
    }
    FutureTask<List<ActiveProducer>> task = replayOf(log);
    try {
      return task == null
          ? Optional.empty()
          : Optional.of(task.get(WAIT_MS, TimeUnit.MILLISECONDS));
    } catch (TimeoutException stillRunning) {
      return Optional.empty();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    } catch (ExecutionException e) {
      forget(task);
      throw new IOException(e.getCause().getMessage(), e.getCause());
    }
  }

  /** Null while another replay runs. */
  private synchronized FutureTask<List<ActiveProducer>> replayOf(InspectedLog log) {
    Key wanted = new Key(log.folder().directory(), log.offsets().end());
    if (wanted.equals(key)) {
      return replay;
    }
    if (replay != null && !replay.isDone()) {
      return null;
    }
    key = wanted;
    replay =
        new FutureTask<>(
            () -> log.files().openTransactions().stream().map(OpenTransactionSearch::of).toList());
    Thread thread = new Thread(replay, "tidelog-console-replay");
    thread.setDaemon(true);
    thread.start();
    return replay;
  }

  private synchronized void forget(FutureTask<List<ActiveProducer>> failed) {
    if (failed.equals(replay)) {
      key = null;
    }
  }

  private static ActiveProducer of(ProducerState state) {
    return new ActiveProducer(
        state.producerId(),
        state.epoch(),
        state.lastSequence(),
        state.lastTimestampMs(),
        state.coordinatorEpoch(),
        state.transactionStart(),
        /* mayHaveEnded= */ false);
  }

  private static List<ActiveProducer> open(List<ActiveProducer> producers) {
    return producers.stream()
        .filter(producer -> producer.transactionStart().isPresent())
        .sorted(Comparator.comparingLong(producer -> producer.transactionStart().getAsLong()))
        .toList();
  }
}
