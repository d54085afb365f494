package io.tidelog.bench.profile;

import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * What a sample of a stack is counted as: the first of these that one of its frames tells of. A
 * system call includes the JDK's code around it.
 */
public enum Cost {
  FILE_WRITE("NioFile\\.write"),
  FSYNC("FileChannelImpl\\.force"),
  FILE_READ("NioFile\\.read"),
  SENDFILE("NioFile\\.transferTo"),
  SOCKET_READ("SocketChannelImpl\\.read"),
  SOCKET_WRITE("SocketChannelImpl\\.write|NioSocketImpl\\.write"),
  WAITING("EPoll\\.wait|Unsafe\\.(un)?park|SelectorImpl\\.wakeup"),
  CRC("CRC32C"),
  /** A sample in the JVM's intrinsic for SHA-256 often has no Java frames. */
  DIGESTS("MessageDigest\\.|_implCompress"),
  UNPACKING("record/compress/"),
  ENCRYPTION("com/sun/crypto/"),
  RECORDS("BatchValidator\\.checkRecords"),
  JIT_AND_GC("CompileBroker::|VMThread::run|WorkerThread::run"),
  /** The protocol, the handlers and the log's own work. */
  REST("");

  /** Between two samples of a load its topic is deleted, which gives the page cache back. */
  private static final Pattern NOT_MEASURED =
      Pattern.compile("NioDisk\\.delete|NioFile\\.close|DeletedFolder");

  private final Pattern frame;

  Cost(String frame) {
    this.frame = Pattern.compile(frame);
  }

  /** What a table calls it. */
  public String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }

  /**
   * The share of each, in percent and in the order above.
   *
   * @param stacks collapsed: on each line the frames, a space, and the number of samples
   */
  public static Map<Cost, Double> shares(List<String> stacks) {
    Map<Cost, Double> shares = new EnumMap<>(Cost.class);
    Arrays.stream(values()).forEach(cost -> shares.put(cost, 0.0));
    for (String stack : stacks) {
      shares.merge(of(stack), samples(stack), Double::sum);
    }
    double all = shares.values().stream().mapToDouble(samples -> samples).sum();
    shares.replaceAll((cost, samples) -> 100 * samples / all);
    return shares;
  }

  /** The percentage of the samples that ended in the kernel, whatever they are counted as. */
  public static double kernelShare(List<String> stacks) {
    double all = 0;
    double inKernel = 0;
    for (String stack : stacks) {
      all += samples(stack);
      inKernel += stack.contains("_[k] ") ? samples(stack) : 0;
    }
    return 100 * inKernel / all;
  }

  private static double samples(String stack) {
    return NOT_MEASURED.matcher(stack).find()
        ? 0
        : Double.parseDouble(stack.substring(stack.lastIndexOf(' ') + 1));
  }

  private static Cost of(String stack) {
    return Arrays.stream(values())
        .filter(cost -> cost.frame.matcher(stack).find())
        .findFirst()
        .orElseThrow();
  }
}
