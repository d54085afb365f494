package io.tidelog.bench.profile;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Counts how often event loops waited for a lock, by the place in Tidelog that asked for it. */
public final class LockWaits {
  private static final String LOOP = "io/tidelog/net/Loop.";
  private static final String OURS = "io/tidelog/";

  private LockWaits() {}

  /**
   * The waits of event loops, by the innermost method of Tidelog.
   *
   * @param stacks a collapsed lock profile
   */
  public static Map<String, Long> byPlace(List<String> stacks) {
    Map<String, Long> waits = new TreeMap<>();
    for (String stack : stacks) {
      if (stack.contains(LOOP)) {
        int end = stack.lastIndexOf(' ');
        // The last frame is the class of the lock.
        String frames = stack.substring(0, stack.lastIndexOf(';', end) + 1);
        int place = frames.lastIndexOf(OURS);
        String method = frames.substring(place, frames.indexOf(';', place));
        waits.merge(
            method.substring(method.lastIndexOf('/') + 1),
            Long.parseLong(stack.substring(end + 1)),
            Long::sum);
      }
    }
    return waits;
  }
}
