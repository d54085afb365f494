package io.tidelog.handler.produce;

import static java.util.Objects.requireNonNull;

import io.tidelog.protocol.EventLoop;
import io.tidelog.replica.Partition;
import io.tidelog.storage.append.Offer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The offers of one flush for one log. If it is left behind, they are its own until it returns. */
@NullMarked
final class LogWrite implements EventLoop.Write {
  private final Partition partition;
  private final List<Offer> offers = new ArrayList<>();

  /** Null unless it was left behind. */
  private @Nullable CompletableFuture<Void> returned;

  LogWrite(Partition partition) {
    this.partition = partition;
  }

  void add(Offer offer) {
    offers.add(offer);
  }

  @Override
  public void run() {
    partition.appender().tryAppendAll(offers);
  }

  @Override
  public void leftBehind() {
    returned = new CompletableFuture<>();
    CompletableFuture<?> unused = returned.thenRun(partition.markBlocked());
  }

  @Override
  public void returned() {
    requireNonNull(returned).complete(null);
  }

  /** Completes on the loop when it has returned; null unless it was left behind. */
  @Nullable CompletableFuture<Void> pending() {
    return returned;
  }
}
