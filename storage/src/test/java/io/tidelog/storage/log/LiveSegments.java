package io.tidelog.storage.log;

import io.tidelog.storage.segment.Segment;
import java.util.List;

/** Gives tests the mutable segments that {@link PartitionLog#segmentInfos} hides. */
public final class LiveSegments {
  private LiveSegments() {}

  public static List<Segment> of(PartitionLog log) {
    return List.of(log.view().segments());
  }
}
