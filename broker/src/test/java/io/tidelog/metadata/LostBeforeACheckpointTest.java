package io.tidelog.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.controller.NewTopic;
import io.tidelog.metadata.repair.MetadataRebuilderTest;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.StoreEvents;
import io.tidelog.storage.store.StoreSettings;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.testkit.SimClock;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalInt;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Before the first recovery point is saved, other things tell which offsets were given out. */
class LostBeforeACheckpointTest extends WithDirectory {
  private static final Path FOLDER = DATA.resolve("orders-0");

  enum First {
    START,
    REPAIR
  }

  @BeforeEach
  void crashWithASavedStart() throws IOException {
    try (TestTopics topics = TestTopics.start(disk)) {
      topics.create(NewTopic.named("orders"));
    }
    disk.delete(DATA.resolve(".kafka_cleanshutdown"));
    for (String kind : List.of("recovery-point", "replication", "log-start")) {
      disk.delete(DATA.resolve(kind + "-offset-checkpoint"));
    }
    write(DATA.resolve("log-start-offset-checkpoint"), "0\n1\norders 0 4\n");
  }

  @ParameterizedTest
  @EnumSource
  void a_partition_without_its_directory_goes_on_at_its_start(First first) throws IOException {
    disk.rename(FOLDER, Path.of("/gone"));

    assertThat(endAfter(first)).isEqualTo(4);
  }

  @ParameterizedTest
  @EnumSource
  void a_partition_without_logs_goes_on_at_its_last_index(First first) throws IOException {
    disk.delete(SegmentFiles.path(FOLDER, 0, SegmentFiles.LOG));
    write(SegmentFiles.path(FOLDER, 9, SegmentFiles.OFFSET_INDEX), "");
    write(SegmentFiles.path(FOLDER, 9, SegmentFiles.TIME_INDEX), "");

    assertThat(endAfter(first)).isEqualTo(9);
  }

  private long endAfter(First first) throws IOException {
    if (first == First.REPAIR) {
      MetadataRebuilderTest.repair(disk);
      assertThat(disk.exists(FOLDER)).isTrue();
    }
    StartupValidator admission = admission();
    admission.admit(OptionalInt.empty());
    StoreSettings settings = StoreSettings.DEFAULTS.withTopicIds(admission.topicIds());
    Surroundings around =
        new Surroundings(
            disk,
            new SimClock(),
            new SplittableRandom(1),
            new TestTopics.Still(),
            StoreEvents.SILENT);
    try (LogStore store = LogStore.open(List.of(DATA), settings, around)) {
      return store.find(new TopicPartition("orders", 0)).orElseThrow().view().end();
    }
  }
}
