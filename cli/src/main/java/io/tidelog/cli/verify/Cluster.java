package io.tidelog.cli.verify;

import io.tidelog.coordinator.txn.StateRecordCheck;
import io.tidelog.metadata.repair.MetadataRecordCheck;
import io.tidelog.metadata.repair.SavedConfigs;
import io.tidelog.storage.tools.verify.VerifyOptions;

/** What a check may know of the cluster besides the partitions' own files. */
public final class Cluster {
  private Cluster() {}

  /** The same options, with the internal topics and the topics that the metadata log names. */
  public static VerifyOptions toldTo(VerifyOptions options) {
    return options
        .withRecords(topic -> MetadataRecordCheck.of(topic).or(() -> StateRecordCheck.of(topic)))
        .withTopicsFrom(SavedConfigs::topics);
  }
}
