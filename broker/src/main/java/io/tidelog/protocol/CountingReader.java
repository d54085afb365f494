package io.tidelog.protocol;

import io.tidelog.limit.Limit;
import java.nio.ByteBuffer;
import org.apache.kafka.common.protocol.ByteBufferAccessor;

/**
 * Feeds a request to Kafka's generated classes, and stops them before they allocate more than the
 * limits allow. Those classes read an array's length and then compare it with {@link #remaining},
 * so that call announces an array of any API. They check the number of a struct's tagged fields in
 * the same way; all but the first count as elements.
 */
final class CountingReader extends ByteBufferAccessor {
  /** The heap for one element: decoded, while it is handled, and in the response. */
  static final int BYTES_PER_ELEMENT = 512;

  /** Null if nothing is limited. */
  private final RequestLimits limits;

  private int lastLength;
  private long elements;
  private long copiedBytes;

  /** A request needs more than a limit allows. */
  static final class Exceeded extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient Limit limit;

    private Exceeded(Limit limit, String amount) {
      super(amount, null, false, false);
      this.limit = limit;
    }

    Limit limit() {
      return limit;
    }
  }

  CountingReader(ByteBuffer frame, RequestLimits limits) {
    super(frame);
    this.limits = limits;
  }

  @Override
  public int readInt() {
    lastLength = super.readInt();
    return lastLength;
  }

  @Override
  public int readUnsignedVarint() {
    int value = super.readUnsignedVarint();
    lastLength = value - 1; // A compact array stores its length plus one.
    return value;
  }

  @Override
  public int remaining() {
    int remaining = super.remaining();
    // The caller rejects a longer array as malformed.
    if (lastLength > 0 && lastLength <= remaining) {
      count(lastLength, 0);
    }
    lastLength = 0;
    return remaining;
  }

  @Override
  public byte[] readArray(int size) {
    if (size > 0 && size <= super.remaining()) {
      count(0, size);
    }
    lastLength = 0;
    return super.readArray(size);
  }

  private void count(int moreElements, int moreBytes) {
    elements += moreElements;
    copiedBytes += moreBytes;
    if (limits == null) {
      return;
    }
    if (elements > limits.elements().max()) {
      throw new Exceeded(limits.elements(), "has at least " + elements + " elements");
    }
    if (heapBytes() > limits.memoryBytes().max()) {
      throw new Exceeded(limits.memoryBytes(), "needs at least " + heapBytes() + " bytes of heap");
    }
  }

  /** The estimate for what was read so far. Text is copied twice; records are not copied. */
  long heapBytes() {
    return elements * BYTES_PER_ELEMENT + 2 * copiedBytes;
  }
}
