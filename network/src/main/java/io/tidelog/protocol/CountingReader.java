package io.tidelog.protocol;

import io.tidelog.storage.limit.Limit;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.utils.Utils;

/**
 * Feeds a request to Kafka's generated classes, and stops them before they allocate more than the
 * limits allow. Those classes read an array's length and then compare it with {@link #remaining},
 * so that call announces an array of any API. They check the number of a struct's tagged fields in
 * the same way; all but the first count as elements.
 *
 * <p>Error messages and stored records repeat the names that an element belongs to, such as its
 * group and its topic. So a long name counts again for each element of the arrays that follow it.
 */
final class CountingReader extends ByteBufferAccessor {
  /** The heap for one element: decoded, while it is handled, and in the response. */
  static final int BYTES_PER_ELEMENT = 512;

  /** The part of a name that {@link #BYTES_PER_ELEMENT} covers. Valid topic names are shorter. */
  private static final int USUAL_NAME_BYTES = 256;

  /** Above what the keys that {@link KeyCollisions} accepts can take. */
  private static final long BASE_CPU_MS = 1_000;

  private static final long CPU_NANOS_PER_FIELD = 2_000;

  /** By chance, a few different strings have one hash code at most. */
  static final int MAX_SAME_HASH = 64;

  /** Null if nothing is limited. */
  private final RequestLimits limits;

  private int lastLength;
  private long elements;
  private long copiedBytes;

  /** The longest string before the first array, such as a group id. */
  private int requestNameBytes;

  /** The string before an array is usually its name. */
  private int lastStringBytes;

  /** Null until the request has many elements. */
  private CpuBudget cpu;

  /** The different strings and ids of each hash code; null until the request has many elements. */
  private Map<Integer, List<Object>> namesByHash;

  /** The different topics for each hash code of a topic and a partition; null like the above. */
  private Map<Integer, List<Object>> topicsByHash;

  /** The last string or id, and the one before the current array. */
  private Object lastName = "";

  private Object arrayName = "";

  /** Partitions of one topic never collide, so a request with few names needs no check of them. */
  private int checkedNames;

  /** Null once it has run. */
  private Runnable beforeLongArray;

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
    countField();
    lastLength = super.readInt();
    if (checkedNames > KeyCollisions.FEW_KEYS) {
      checkPartition(lastLength);
    }
    return lastLength;
  }

  @Override
  public Uuid readUuid() {
    Uuid id = super.readUuid();
    checkName(id);
    return id;
  }

  @Override
  public int readUnsignedVarint() {
    countField();
    int value = super.readUnsignedVarint();
    lastLength = value - 1; // A compact array stores its length plus one.
    return value;
  }

  @Override
  public int remaining() {
    int remaining = super.remaining();
    // The caller rejects a longer array as malformed.
    if (lastLength > 0 && lastLength <= remaining) {
      arrayName = lastName;
      int nameBytes = Math.max(requestNameBytes, lastStringBytes);
      count(lastLength, (long) lastLength * Math.max(0, nameBytes - USUAL_NAME_BYTES));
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

  @Override
  public String readString(int size) {
    countField();
    String text = super.readString(size);
    checkWritable(text);
    checkName(text);
    lastStringBytes = size;
    if (elements == 0) {
      requestNameBytes = Math.max(requestNameBytes, size);
    }
    return text;
  }

  /** Handlers keep names in hash maps, where equal hash codes take quadratic time. */
  private void checkName(Object name) {
    lastName = name;
    if (namesByHash == null) {
      return;
    }
    checkedNames++;
    if (add(namesByHash, name.hashCode(), name) > MAX_SAME_HASH) {
      throw new InvalidRequestException("many of its strings or ids have the same hash code");
    }
  }

  /**
   * The same holds for Kafka's TopicPartition and TopicIdPartition, whose hash codes a client can
   * make equal through the index. Any number in an array may be one. Numbered topics collide too.
   */
  private void checkPartition(int index) {
    int topic = arrayName instanceof Uuid ? 31 * arrayName.hashCode() : arrayName.hashCode();
    if (add(topicsByHash, topic + 31 * index, arrayName) > KeyCollisions.FEW_KEYS) {
      throw new InvalidRequestException("many of its partitions have the same hash code");
    }
  }

  /** Returns the number of different names with this hash code. */
  private static int add(Map<Integer, List<Object>> byHash, int hash, Object name) {
    List<Object> same = byHash.computeIfAbsent(hash, first -> new ArrayList<>(1));
    if (!same.contains(name)) {
      same.add(name);
    }
    return same.size();
  }

  /** A byte that is not UTF-8 grows to three, and no response or record could hold the result. */
  static void checkWritable(String text) {
    if (text.length() > Short.MAX_VALUE / 3 && Utils.utf8Length(text) > Short.MAX_VALUE) {
      throw new InvalidRequestException("a long string is not valid UTF-8");
    }
  }

  /** Whether there are limits, and enough elements for their keys to matter. */
  boolean hasManyElements() {
    return cpu != null;
  }

  /** Catches colliding keys in many arrays that are each too short for {@link RequestKeys}. */
  private void countField() {
    if (cpu != null && !cpu.allows(1)) {
      throw new InvalidRequestException("many of its elements have the same key");
    }
  }

  private void count(int moreElements, long moreBytes) {
    elements += moreElements;
    copiedBytes += moreBytes;
    if (limits == null) {
      return;
    }
    checkElements(elements, limits);
    if (heapBytes() > limits.memoryBytes().max()) {
      throw new Exceeded(limits.memoryBytes(), "needs at least " + heapBytes() + " bytes of heap");
    }
    if (cpu == null && elements > KeyCollisions.FEW_KEYS) {
      namesByHash = new HashMap<>();
      topicsByHash = new HashMap<>();
      cpu = new CpuBudget(BASE_CPU_MS, CPU_NANOS_PER_FIELD);
    }
    if (moreElements > KeyCollisions.FEW_KEYS && beforeLongArray != null) {
      beforeLongArray.run();
      beforeLongArray = null;
      cpu = new CpuBudget(BASE_CPU_MS, CPU_NANOS_PER_FIELD);
    }
  }

  /** Sets what runs before the first long array is read. */
  void beforeLongArray(Runnable check) {
    beforeLongArray = check;
  }

  static void checkElements(long elements, RequestLimits limits) {
    if (elements > limits.elements().max()) {
      throw new Exceeded(limits.elements(), "has at least " + elements + " elements");
    }
  }

  /** The estimate for what was read so far. Text is copied twice; records are not copied. */
  long heapBytes() {
    return elements * BYTES_PER_ELEMENT + 2 * copiedBytes;
  }
}
