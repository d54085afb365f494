package io.tidelog.cli.verify;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.tools.verify.Finding;
import io.tidelog.storage.tools.verify.FindingKind;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TogetherTest {
  private static final Path DATA = Path.of("data");

  @Test
  void notes_are_told_by_folder_and_by_data_directory_where_many_folders_have_them() {
    assertThat(together(FindingKind.INDEX_SPARSE, 3, 100, 0))
        .extracting(Together::place)
        .containsExactly(DATA.resolve("t-0"), DATA.resolve("t-1"), DATA.resolve("t-2"));
    assertThat(together(FindingKind.INDEX_SPARSE, 100, 3, 0))
        .singleElement()
        .satisfies(all -> assertThat(all.place()).isEqualTo(DATA))
        .satisfies(all -> assertThat(all.findings()).hasSize(300));
  }

  @Test
  void what_is_worse_is_told_one_by_one_unless_there_is_much_of_it() {
    assertThat(together(FindingKind.INDEX_MISSING, 2, 3, 0)).hasSize(6);
    assertThat(together(FindingKind.INDEX_MISSING, 2, 300, 0)).hasSize(2);
    assertThat(together(FindingKind.UNREADABLE, 300, 3, 0)).hasSize(1);
  }

  @Test
  void what_is_worse_and_has_offsets_is_always_told_one_by_one() {
    assertThat(together(FindingKind.BATCH_DAMAGED, 2, 300, 5)).hasSize(600);
  }

  /** Findings of a kind in so many folders, so many in each, which concern so many offsets. */
  private static List<Together> together(FindingKind kind, int folders, int inEach, int offsets) {
    Optional<OffsetRange> range =
        offsets == 0 ? Optional.empty() : Optional.of(new OffsetRange(0, offsets));
    return List.copyOf(
        Together.of(
            IntStream.range(0, folders * inEach)
                .mapToObj(i ->
                    new Finding(
                        kind,
                        DATA.resolve("t-" + i / inEach).resolve(i + ".index"),
                        0,
                        range,
                        "this",
                        "that"))
                .toList()));
  }
}
