package io.tidelog.log;

import io.tidelog.disk.Internal;
import java.util.List;

/** Takes the offers for one log. Each offer carries its leader epoch and gets its own outcome. */
@Internal
public interface Appender {
  /** Appends in order, and may wait for the disk. */
  void appendAll(List<Offer> offers);

  /** Like {@link #appendAll}, but defers the first offer that could take long and all after it. */
  void tryAppendAll(List<Offer> offers);
}
