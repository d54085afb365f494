package io.tidelog.disk;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * A channel that discards its bytes. A {@link DiskFile#transferTo} into it loads a range of a file
 * into the page cache.
 */
public final class NullChannel {
  /** Other systems would pass a map of the file to the device, which never touches its pages. */
  private static final boolean HAS_SENDFILE = "Linux".equals(System.getProperty("os.name"));

  private NullChannel() {}

  /** The caller closes it. On Linux the bytes are not even copied. */
  public static WritableByteChannel open() {
    if (HAS_SENDFILE) {
      try {
        return FileChannel.open(Path.of("/dev/null"), StandardOpenOption.WRITE);
      } catch (IOException noDeviceOrDescriptor) {
        // Copying has the same effect.
      }
    }
    return Channels.newChannel(OutputStream.nullOutputStream());
  }
}
