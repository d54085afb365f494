package io.tidelog.storage.tools.repair;

import io.tidelog.disk.Disk;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.journal.JournalFiles;
import io.tidelog.storage.journal.JournalReplay;
import io.tidelog.storage.journal.LeftJournal;
import io.tidelog.storage.loss.LostRanges;
import io.tidelog.storage.tools.repair.RepairStep.Kind;
import io.tidelog.storage.tools.verify.JournalCheck;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Does with a journal what startup does. Its invariant: <b>no other step changes a log until the
 * journal has ended, and it ends only after its records are synced or their loss is recorded.</b>
 */
@NullMarked
record JournalRepair(Disk disk, Path directory, InstantSource clock) {

  List<RepairStep> steps(JournalCheck journal, Map<TopicPartition, Target> targets) {
    JournalFiles files = new JournalFiles(disk, directory);
    Path file = JournalFiles.firstIn(directory);
    List<RepairStep> steps = new ArrayList<>();
    if (journal.canBeRead()) {
      String does =
          journal.restored().isEmpty()
              ? "sync the segments, which have the journal's records"
              : "restore the last records of " + LeftJournal.describe(journal.restored());
      steps.add(RepairStep.of(Kind.REPLAY_JOURNAL, file, does, _ -> JournalReplay.run(files)));
    }
    for (Target target : targets.values()) {
      if (journal.isDoubtful(target.partition())) {
        steps.add(
            RepairStep.of(
                    Kind.NOTE_LOSS,
                    target.folder(),
                    "record that the journal may have had later records, which health then reports",
                    _ -> doubtEnd(target))
                .withUnknownLoss());
      }
    }
    steps.add(
        RepairStep.of(
            Kind.END_JOURNAL,
            file,
            journal.mustBeKept()
                ? "end the journal, and keep its files as " + JournalFiles.PREFIX + "*.cut"
                : "remove the journal, so that Kafka opens the directory",
            _ -> {
              if (journal.mustBeKept()) {
                files.setAside("." + clock.millis() + JournalFiles.KEPT_SUFFIX);
              }
              files.remove();
            }));
    return steps;
  }

  private void doubtEnd(Target target) throws IOException {
    if (MetaProperties.isInCluster(disk, directory)) {
      return; // ReplicaLosses has recorded it, and the node asks the other replicas.
    }
    LostRanges lost =
        LostRanges.open(
            disk, target.folder(), disk.list(target.folder()), /* isReplica= */ false, _ -> {});
    lost.recordLostEnd(target.end());
  }
}
