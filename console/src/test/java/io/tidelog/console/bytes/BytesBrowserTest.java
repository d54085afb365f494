package io.tidelog.console.bytes;

import static io.tidelog.console.bytes.Logs.utf8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.console.testing.Browser;
import io.tidelog.console.testing.TestConsole;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.log.PartitionLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

/** The playground, the log of a partition and the byte view, in Chromium. */
class BytesBrowserTest {
  @RegisterExtension static final Browser BROWSER = Browser.shared();

  private static final String MARKUP = "<img src=x onerror=alert(1)>";

  private static TestConsole console;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    console = TestConsole.start(directory, Map.of());
  }

  @AfterAll
  static void stop() throws IOException {
    console.close();
  }

  @Test
  void three_flipped_bits_get_their_three_verdicts() {
    BROWSER.open(console.url("/playground"));
    BROWSER.awaitText(".cost", "61 + 7 bytes");
    BROWSER.awaitText(".verdict", "Accepted");
    BROWSER.screenshot("playground");

    BROWSER.click("[data-at='80']");
    BROWSER.awaitText(".inspector", "hello kafka");
    BROWSER.clickText("Flip bit 0");
    BROWSER.awaitText(".verdict", "CORRUPT_MESSAGE");
    BROWSER.awaitText(".failed[data-check=CRC]", "but the bytes give");

    BROWSER.clickText("magic");
    BROWSER.awaitText(".verdict", "magic of the batch at byte 0 is 3");
    BROWSER.awaitText(".failed[data-check=Version]", "Unknown version");
    BROWSER.awaitText(".passed[data-check=CRC]", "The CRC matches");

    BROWSER.clickText("batchLength");
    BROWSER.awaitText(".failed[data-check=Boundary]", "after 78 bytes, but there are 86");
    BROWSER.awaitText(".verdict", "CORRUPT_MESSAGE");
    BROWSER.screenshot("playground-length");

    BROWSER.clickText("baseOffset");
    BROWSER.awaitText(".verdict", "expected 0 from a client");
    assertThat(BROWSER.all(".checks .passed")).hasSize(4);

    BROWSER.clickText("Leader epoch");
    BROWSER.awaitText(".verdict", "Accepted");
  }

  @Test
  void typed_records_become_bytes_and_survive_a_reload() {
    BROWSER.open(console.url("/playground"));
    BROWSER.type(BROWSER.field("Value of record 0"), MARKUP.repeat(3));
    BROWSER.awaitText(".cost", "91 bytes of data");
    BROWSER.click("[data-field=valueLength]");
    BROWSER.awaitText(".varint", "168 ÷ 2 = 84");
    assertThat(BROWSER.all(".hex-run.current .hex-byte")).hasSize(2);

    BROWSER.find(".hex").sendKeys(Keys.ARROW_RIGHT, Keys.ARROW_RIGHT);
    BROWSER.awaitText(".inspector", MARKUP);
    BROWSER.clickText("gzip");
    BROWSER.await("the codec in the URL", () -> BROWSER.driver().getCurrentUrl().contains("gzip"));

    BROWSER.driver().navigate().refresh();
    BROWSER.click("[aria-label='Decompressed records'] [data-at='20']");
    BROWSER.awaitText(".inspector", MARKUP);
    assertThat(BROWSER.all("main img")).isEmpty();
    BROWSER.screenshot("playground-compressed");
  }

  @Test
  void a_lookup_leads_to_a_batch_and_verify_marks_the_timeline() throws Exception {
    PartitionLog log = Logs.filled(console, "orders", 5);
    log.advanceStart(120);
    Logs.flip(log.directory(), 600, 5000);
    BROWSER.open(console.url("/topics/orders/partitions/0"));
    BROWSER.awaitText(".timeline", "High watermark 1500");

    BROWSER.field("Offset").sendKeys("472", Keys.ENTER);
    BROWSER.awaitText(".steps", "Offset 472 is in the batch at position");
    BROWSER.awaitText(".segment-details", "00000000000000000300.index");
    assertThat(BROWSER.all(".probe").size()).isBetween(4, 7);

    BROWSER.clickText("Run verify");
    BROWSER.awaitText(".findings", "batch-damaged");
    BROWSER.find(".timeline-pin.tone-bad");
    BROWSER.script(
        "document.querySelectorAll('.reveal').forEach((step) => step.style.animation = 'none')");
    BROWSER.screenshot("log");

    BROWSER.click(".findings a");
    BROWSER.awaitText("h1", "Corrupt range");
    BROWSER.find(".failed[data-check=CRC]");
    BROWSER.screenshot("batch-corrupt");

    BROWSER.driver().navigate().back();
    BROWSER.clickText("Show its bytes");
    BROWSER.awaitText("h1", "Batch 471–473");
    BROWSER.awaitText(".inspector", "record 1");
    BROWSER.clickText("Next batch");
    BROWSER.awaitText("h1", "Batch 474–476");
  }

  @Test
  void a_large_stored_batch_shows_markup_as_text_at_an_exact_offset(@TempDir Path data)
      throws IOException {
    long offset = (1L << 60) + 1;
    Header[] headers = {new RecordHeader("name" + MARKUP, utf8("header" + MARKUP))};
    byte[] value = utf8("value" + MARKUP + "x".repeat(3000));
    SimpleRecord record = new SimpleRecord(Logs.START_MS, utf8("key" + MARKUP), value, headers);
    Path directory = Files.createDirectory(data.resolve("markup-0"));
    Files.write(
        SegmentFiles.path(directory, offset, SegmentFiles.LOG),
        Logs.bytes(MemoryRecords.withRecords(offset, Compression.NONE, 0, record)));
    Files.writeString(data.resolve("recovery-point-offset-checkpoint"), "0\n0\n");
    try (TestConsole offline = TestConsole.onDirectory(data)) {
      BROWSER.open(offline.url("/topics/markup/partitions/0"));
      BROWSER.awaitText(".timeline", "Log end offset " + (offset + 1));
      BROWSER.screenshot("log-directory");
      BROWSER.click("table a[href*='/batch']");
      BROWSER.awaitText("h1", "Batch " + offset);
      for (String part : List.of("key", "value")) {
        BROWSER.awaitText(".field-tree", part + MARKUP);
      }
      BROWSER.screenshot("batch");

      BROWSER.find(".hex").sendKeys(Keys.END);
      BROWSER.awaitText(".inspector", "header" + MARKUP);
      BROWSER.awaitText(".field-tree", "name" + MARKUP);
      assertThat(BROWSER.all("main img")).isEmpty();
    }
  }
}
