package io.tidelog.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The test holds the file's monitor, which blocks a gathering write as a hung disk would. */
class BlockedGatherTest {
  @Test
  void a_transfer_copies_the_same_bytes_in_pieces(@TempDir Path root) throws Exception {
    byte[] bytes = new byte[600_000];
    new SplittableRandom(1).nextBytes(bytes);
    try (DiskFile file = new NioDisk().create(root.resolve("segment"))) {
      file.write(ByteBuffer.wrap(bytes), 0);
      FutureTask<Void> gather =
          new FutureTask<>(() -> {
            file.write(new ByteBuffer[] {ByteBuffer.allocateDirect(9)}, bytes.length);
            return null;
          });
      ByteArrayOutputStream received = new ByteArrayOutputStream();

      synchronized (file) {
        new Thread(gather).start();
        do { // The JDK would transfer everything at once.
          received.reset();
          file.transferTo(7, bytes.length - 7, Channels.newChannel(received));
        } while (received.size() == bytes.length - 7);
        for (long at = 7 + received.size(); at < bytes.length; ) {
          at += file.transferTo(at, bytes.length - at, Channels.newChannel(received));
        }
      }

      gather.get();
      assertThat(received.toByteArray()).isEqualTo(Arrays.copyOfRange(bytes, 7, bytes.length));
    }
  }
}
