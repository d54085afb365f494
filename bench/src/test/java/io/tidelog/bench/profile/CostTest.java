package io.tidelog.bench.profile;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class CostTest {
  @Test
  void a_sample_counts_once_and_a_deletion_not_at_all() {
    List<String> stacks =
        List.of(
            "BatchValidator.checkRecords;io/tidelog/record/compress/Lz4Unpacker.read 3",
            "BatchValidator.checkRecords;RecordCursor.next 1",
            "Loop.run;itable stub 6",
            "NioDisk.delete;unlink 50");

    assertThat(Cost.shares(stacks))
        .containsEntry(Cost.UNPACKING, 30.0)
        .containsEntry(Cost.RECORDS, 10.0)
        .containsEntry(Cost.REST, 60.0)
        .containsEntry(Cost.FILE_WRITE, 0.0);
  }

  @Test
  void the_kernels_share_leaves_out_the_code_around_a_system_call() {
    List<String> stacks =
        List.of(
            "NioFile.write;pwrite64;vfs_write_[k] 3",
            "NioFile.write;pwrite64 1",
            "NioDisk.delete;unlink;vfs_unlink_[k] 50");

    assertThat(Cost.kernelShare(stacks)).isEqualTo(75.0);
  }
}
