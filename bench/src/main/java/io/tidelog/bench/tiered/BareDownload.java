package io.tidelog.bench.tiered;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Downloads the segments or packs under a prefix in parallel ranges. */
final class BareDownload {
  private static final int THREADS = 8;
  private static final int RANGE_BYTES = 8 << 20;
  private static final Pattern SEGMENT =
      Pattern.compile("(?s)<Key>([^<]+\\.log|[^<]+/packs/[^<]+)</Key>.*?<Size>(\\d+)</Size>");

  private BareDownload() {}

  /**
   * Returns MiB per second.
   *
   * @param directory where each range is written and synced; empty to drop the bytes
   */
  static double run(String bucketUrl, String prefix, Optional<Path> directory) throws Exception {
    List<Callable<Long>> ranges = new ArrayList<>();
    try (InputStream in = open(bucketUrl + "?list-type=2&prefix=" + prefix).getInputStream()) {
      Matcher object = SEGMENT.matcher(new String(in.readAllBytes(), StandardCharsets.UTF_8));
      while (object.find()) {
        String url = bucketUrl + "/" + object.group(1);
        for (long at = 0; at < Long.parseLong(object.group(2)); at += RANGE_BYTES) {
          long position = at;
          Optional<Path> file = directory.map(parent -> parent.resolve("range-" + ranges.size()));
          ranges.add(() -> download(url, position, file));
        }
      }
    }
    ExecutorService threads = Executors.newFixedThreadPool(THREADS);
    try {
      long startNs = System.nanoTime();
      long bytes = 0;
      for (Future<Long> range : threads.invokeAll(ranges)) {
        bytes += range.get();
      }
      return bytes / (double) (1 << 20) / ((System.nanoTime() - startNs) / 1e9);
    } finally {
      threads.shutdown();
    }
  }

  private static long download(String url, long position, Optional<Path> file) throws IOException {
    URLConnection request = open(url);
    request.setRequestProperty("Range", "bytes=" + position + "-" + (position + RANGE_BYTES - 1));
    byte[] piece = new byte[256 << 10];
    long bytes = 0;
    try (InputStream in = request.getInputStream();
        FileOutputStream out = file.isEmpty() ? null : new FileOutputStream(file.get().toFile())) {
      for (int count = in.readNBytes(piece, 0, piece.length);
          count > 0;
          count = in.readNBytes(piece, 0, piece.length)) {
        bytes += count;
        if (out != null) {
          out.write(piece, 0, count);
        }
      }
      if (out != null) {
        out.getFD().sync();
      }
    }
    return bytes;
  }

  private static URLConnection open(String url) throws IOException {
    return URI.create(url).toURL().openConnection(Proxy.NO_PROXY);
  }
}
