package io.tidelog.storage.journal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.NioDisk;
import io.tidelog.record.Layout;
import io.tidelog.storage.store.Lab;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The journal's bytes are as its table says, and as format version 8 stored them. */
class JournalFormatTest {
  private static final Path OWNER =
      Path.of("src/main/java/io/tidelog/storage/journal/JournalRound.java");
  private static final Pattern ROW = Pattern.compile("(?m)^ \\* ( *(\\d+) +(\\d+)  (\\w+) .*)$");

  private static List<MatchResult> rows() throws IOException {
    return ROW.matcher(Files.readString(OWNER)).results().toList();
  }

  @Test
  void each_field_stands_where_the_table_says() throws IOException {
    ByteBuffer round = ByteBuffer.allocate(JournalRound.BLOCK_BYTES);
    JournalRound.begin(round);
    JournalRound.putVoiding(round, Lab.ORDERS);
    JournalRound.finish(round, new JournalRound.Header(11, 12, 13, 14, 15));
    long length = 44L + 1 + "orders".length() + 4 + 4;
    CRC32C crc = new CRC32C();
    crc.update(round.slice(8, (int) length - 8));

    List<Layout.Field> fields =
        rows().stream()
            .map(row ->
                new Layout.Field(
                    row.group(4), Integer.parseInt(row.group(2)), Integer.parseInt(row.group(3))))
            .toList();

    assertThat(fields).isEqualTo(JournalRound.HEADER.fields());
    assertThat(fields.stream().map(field -> field.valueIn(round, 0)))
        .containsExactly(0x544C4A31L, (long) (int) crc.getValue(), length, 11L, 12L, 13L, 14L, 15L);
  }

  @Test
  void the_manual_has_the_same_table() throws IOException {
    String manual = Files.readString(Path.of("..", "docs", "reference", "format.md"));
    assertThat(rows()).hasSize(8).allSatisfy(row -> assertThat(manual).contains(row.group(1)));
  }

  /** The stored segment ends inside the third of its five batches. */
  @Test
  void a_stored_journal_of_format_8_is_replayed(@TempDir Path data) throws IOException {
    try (var zip = new ZipInputStream(getClass().getResourceAsStream("format-8.zip"))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        Files.createDirectories(data.resolve(entry.getName()).getParent());
        Files.copy(zip, data.resolve(entry.getName()));
      }
    }

    try (Lab lab = Lab.open(new NioDisk(), data, Map.of())) {
      assertThat(Lab.values(lab.orders())).containsExactly("a", "b", "c", "d", "e");
    }

    assertThat(data).isDirectoryNotContaining("glob:**/sync-journal*");
    assertThat(data.resolve("meta.properties")).content(UTF_8).contains("version=1");
  }
}
