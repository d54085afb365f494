package io.tidelog.cluster.controller;

import java.util.List;
import java.util.function.BiFunction;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/** Gives the simulation's controller the {@link ElrFilter}. */
public final class CorrectedRecords {
  private CorrectedRecords() {}

  /** Changes the records in place. */
  public static void correct(
      List<ApiMessageAndVersion> batch, BiFunction<Uuid, Integer, PartitionRegistration> states) {
    ElrFilter.correct(batch, states);
  }
}
