package io.tidelog.metadata.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.controller.NewTopic;
import io.tidelog.metadata.TestTopics;
import io.tidelog.metadata.WithDirectory;
import io.tidelog.replica.Topic;
import io.tidelog.testkit.CrashSweep;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * The power is cut at every disk call while damaged metadata begin anew; repairing again completes
 * it, and what was damaged is in quarantine.
 */
class MetadataRebuilderCrashTest extends WithDirectory {

  @Test
  void an_interrupted_renewal_is_completed_by_the_next_repair() throws Exception {
    long cuts =
        CrashSweep.<String>of((disk, acknowledge) -> MetadataRebuilderTest.repair(disk))
            .startingWith(MetadataRebuilderCrashTest::damagedDirectory)
            .seeds(3)
            .sideBySide()
            .afterEachCut((disk, acknowledged) -> check(disk));
    assertThat(cuts).isGreaterThan(10);
  }

  private static void damagedDirectory(SimDisk disk) throws IOException {
    try (TestTopics topics = TestTopics.start(disk)) {
      topics.create(NewTopic.named("before").withConfigs(Map.of("retention.ms", "5")));
      topics.create(NewTopic.named("invoices").withPartitions(2));
      topics.create(NewTopic.named("after"));
    }
    MetadataRebuilderTest.damage(disk, "invoices");
  }

  private static void check(SimDisk disk) throws IOException {
    MetadataRebuilderTest.repair(disk);
    Map<Path, String> kept = contents(disk, MetadataRebuilderTest.QUARANTINE);
    assertThat(kept.values()).anyMatch(text -> text.contains(MetadataRebuilderTest.GARBAGE));
    try (TestTopics topics = TestTopics.start(disk)) {
      assertThat(topics.cache().image().topics().topicsByName().keySet())
          .containsExactlyInAnyOrder("before", "invoices", "after");
      assertThat(topics.cache().find("invoices").orElseThrow().partitionCount()).isEqualTo(2);
      Topic before = topics.cache().find("before").orElseThrow();
      assertThat(before.partitions().get(0).log().settings().retentionMs()).isEqualTo(-1);
      topics.create(NewTopic.named("later"));
    }
  }
}
