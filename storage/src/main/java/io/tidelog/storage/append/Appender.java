package io.tidelog.storage.append;

import java.util.List;

/** Appends offered batches to one log. Each offer has its own leader epoch and outcome. */
public interface Appender {
  /** Appends in order, and may wait for the disk. */
  void appendAll(List<Offer> offers);

  /** Like {@link #appendAll}, but defers the first offer that could take long and all after it. */
  void tryAppendAll(List<Offer> offers);
}
