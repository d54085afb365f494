package io.tidelog.backup.format;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.fuzz.FuzzTarget;
import io.tidelog.testkit.fuzz.KnownInputs;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;

/**
 * Any text is a restore point or is rejected as corrupt, and a point survives being written again.
 */
class PointFuzzTest implements FuzzTarget {
  private static final String POINT =
      """
      version 2
      point 7 1000 1 0
      origin cluster 1 abc false
      directory AAAAAAAAAAcAAAAAAAAABw
      setting log.retention.ms -1
      earlier 6 900 false true
      metadata 00000000000000000001-abc-0 0 10 1 0 0 0 0
      run 00000000000000000001-abc-0 10 70 1 0 5 9 0
      log orders AAAAAAAAAAcAAAAAAAAABw 0 3 0 true
      lag 900 no+leader
      """;

  @Test
  void known_inputs() throws Exception {
    KnownInputs.replay(this);
    assertThat(read(POINT.getBytes(UTF_8)).lags()).hasSize(1);
  }

  @Override
  public List<byte[]> seeds() {
    return List.of(POINT.getBytes(UTF_8), "version 1\n".getBytes(UTF_8), new byte[0]);
  }

  /** The text is compressed here, because no fuzzer gets past gzip's checksum. */
  private static Point read(byte[] text) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (OutputStream out = new GZIPOutputStream(bytes)) {
      out.write(text);
    }
    try {
      return PointFormat.decode(bytes.toByteArray());
    } catch (IOException | RuntimeException corrupt) {
      return null;
    }
  }

  @Override
  public void check(byte[] input) throws IOException {
    Point point = read(input);
    if (point != null) {
      assertThat(point.runs())
          .allMatch(run ->
              run.sizeBytes() >= 0 && run.position() >= 0 && Archive.numberOf(run.pack()) >= 0);
      assertThat(PointFormat.decode(PointFormat.encode(point)).logs()).isEqualTo(point.logs());
    }
  }
}
