package io.tidelog.tiered.layout;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.fuzz.FuzzTarget;
import io.tidelog.testkit.fuzz.KnownInputs;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Any bytes are a manifest with sizes that can be used, or are rejected with the object's name. */
class ManifestFuzzTest implements FuzzTarget {
  @Test
  void known_inputs() throws Exception {
    KnownInputs.replay(this);
  }

  @Override
  public List<byte[]> seeds() throws Exception {
    StoredSegments store = new StoredSegments();
    return List.of(
        store.bytesOf(SegmentKey.of(store.upload(0, 2, 5)).manifest()),
        "{}".getBytes(UTF_8),
        new byte[0]);
  }

  @Override
  public void check(byte[] input) {
    Manifest manifest;
    try {
      manifest = Manifest.parse("the-object", input);
    } catch (IOException e) {
      assertThat(e).hasMessageStartingWith("the-object ");
      return;
    }
    assertThat(List.of(manifest.logBytes(), manifest.storedLogBytes(), manifest.indexesBytes()))
        .allMatch(size -> size >= 0);
  }
}
