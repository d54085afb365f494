package io.tidelog.net;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntFunction;

/**
 * Direct buffers to receive into, shared by all loops under one limit. Sizes are rounded up in
 * steps of a quarter of a power of two, at least {@value #SMALLEST_BYTES}, so that few kinds exist
 * and little is wasted.
 *
 * <p>An eighth of the memory is for small buffers alone, so that clients with short requests are
 * served while long frames hold all the rest. Beyond that eighth, a client gets nothing while it
 * holds more than twice what is free, so that some is always left for the others.
 *
 * <p>Buffers given back are kept for the next taker. They count towards the limit and go when their
 * room is needed for another size; their memory then returns to the system with the next garbage
 * collection.
 *
 * <p>While memory is plentiful, each loop reuses its own {@link LoopBuffers} and takes no lock.
 */
final class BufferPool {
  static final int SMALLEST_BYTES = 4096;

  static final int LARGEST_SMALL_BYTES = 16 << 10;

  /** All loops together keep at most this part of the limit for themselves. */
  private static final int LOOPS_SHARE_DIVISOR = 16;

  private static final long MAX_BYTES_PER_LOOP = 2 << 20;

  private final long limitBytes;
  private final long keptForSmallBytes;
  private final IntFunction<ByteBuffer> allocator;
  private final NavigableMap<Integer, Deque<ByteBuffer>> idle = new TreeMap<>();
  private final List<Runnable> waiters = new ArrayList<>();
  private long usedBytes;
  private long usedSmallBytes;
  private long idleBytes;
  private Object overdrawnBy;

  /** The buffers that passed the limit. They take no room from the others. */
  private final Set<ByteBuffer> overdrafts = Collections.newSetFromMap(new IdentityHashMap<>());

  private long overdraftBytes;
  private final ThreadLocal<LoopBuffers> ofLoop = new ThreadLocal<>();
  private final List<LoopBuffers> ofLoops = new ArrayList<>();

  /**
   * Whether half of the memory is taken, it is overdrawn or a loop waits. Every release must then
   * reach the pool.
   */
  private volatile boolean isScarce;

  BufferPool(long limitBytes) {
    this(limitBytes, ByteBuffer::allocateDirect);
  }

  BufferPool(long limitBytes, IntFunction<ByteBuffer> allocator) {
    this.limitBytes = limitBytes;
    this.keptForSmallBytes = limitBytes / 8;
    this.allocator = allocator;
  }

  /** Lets the calling thread, one of so many loops, keep some buffers for itself. */
  synchronized void registerLoop(int loops) {
    long maxBytes = Math.min(MAX_BYTES_PER_LOOP, limitBytes / LOOPS_SHARE_DIVISOR / loops);
    LoopBuffers own = new LoopBuffers(maxBytes, this::releaseShared);
    ofLoop.set(own);
    ofLoops.add(own);
  }

  /** Takes back what the calling thread has kept. */
  void unregisterLoop() {
    LoopBuffers own = ofLoop.get();
    ofLoop.remove();
    own.clear();
    synchronized (this) {
      ofLoops.remove(own);
    }
  }

  /**
   * A cleared buffer of this size or more, or null if the limit would be passed.
   *
   * @param clientBytes what the caller's client holds already
   */
  ByteBuffer acquire(int sizeBytes, long clientBytes) throws NoMemoryException {
    int capacity = roundUp(sizeBytes);
    LoopBuffers own = ofLoop.get();
    ByteBuffer kept = own == null || isScarce ? null : own.take(capacity);
    return kept != null ? kept : acquireShared(capacity, clientBytes);
  }

  private synchronized ByteBuffer acquireShared(int capacity, long clientBytes)
      throws NoMemoryException {
    if (!hasRoomFor(capacity, clientBytes)) {
      return null;
    }
    ByteBuffer buffer = take(capacity, clientBytes);
    count(buffer, 1);
    return buffer;
  }

  /**
   * As {@link #acquire}, for a frame that has begun to arrive: one owner at a time may pass the
   * limit, so that frames which fill the memory between them cannot wait for each other for ever.
   */
  ByteBuffer acquireToFinish(int sizeBytes, long clientBytes, Object owner)
      throws NoMemoryException {
    ByteBuffer within = acquire(sizeBytes, clientBytes);
    return within != null ? within : overdraw(sizeBytes, owner);
  }

  private synchronized ByteBuffer overdraw(int sizeBytes, Object owner) throws NoMemoryException {
    if (!overdrafts.isEmpty() && overdrawnBy != owner) {
      return null;
    }
    ByteBuffer buffer = take(roundUp(sizeBytes), Long.MAX_VALUE);
    overdrawnBy = owner;
    overdrafts.add(buffer);
    overdraftBytes += buffer.capacity();
    updateScarcity();
    return buffer;
  }

  /** Takes a buffer back and tells those who wait. */
  void release(ByteBuffer buffer) {
    LoopBuffers own = ofLoop.get();
    if (own == null) {
      releaseShared(buffer);
    } else if (isScarce) {
      releaseShared(buffer);
      own.clear();
    } else {
      own.add(buffer);
    }
  }

  private void releaseShared(ByteBuffer buffer) {
    List<Runnable> toTell;
    synchronized (this) {
      if (!overdrafts.isEmpty() && overdrafts.remove(buffer)) {
        overdraftBytes -= buffer.capacity();
        overdrawnBy = overdrafts.isEmpty() ? null : overdrawnBy;
        updateScarcity();
      } else {
        count(buffer, -1);
      }
      if (usedBytes + idleBytes + buffer.capacity() <= limitBytes) {
        idle.computeIfAbsent(buffer.capacity(), capacity -> new ArrayDeque<>()).push(buffer);
        idleBytes += buffer.capacity();
      }
      if (waiters.isEmpty()) {
        return;
      }
      toTell = List.copyOf(waiters);
      waiters.clear();
      updateScarcity();
    }
    toTell.forEach(Runnable::run);
  }

  /** Runs the action once, on the releasing thread, after the next release. */
  synchronized void whenReleased(Runnable action) {
    waiters.add(action);
    updateScarcity();
  }

  /** Whether more than half of the memory is taken, or somebody waits for memory. */
  boolean isScarce() {
    return isScarce;
  }

  /** Bytes in buffers that connections and requests hold. */
  synchronized long usedBytes() {
    long inUse = usedBytes + overdraftBytes;
    for (LoopBuffers kept : ofLoops) {
      inUse -= kept.sizeBytes();
    }
    return Math.max(0, inUse);
  }

  private ByteBuffer take(int capacity, long clientBytes) throws NoMemoryException {
    Map.Entry<Integer, Deque<ByteBuffer>> fitting = idle.ceilingEntry(capacity);
    if (fitting != null
        && fitting.getKey() <= 2L * capacity
        && (fitting.getKey() == capacity || hasRoomFor(fitting.getKey(), clientBytes))) {
      return remove(fitting).clear();
    }
    makeRoom(capacity);
    return allocate(capacity);
  }

  private boolean hasRoomFor(int capacity, long clientBytes) {
    long freeBytes = limitBytes - usedBytes;
    boolean isWithinShare = capacity <= freeBytes && clientBytes / 2 <= freeBytes;
    if (capacity <= LARGEST_SMALL_BYTES) {
      return isWithinShare || usedSmallBytes + capacity <= keptForSmallBytes;
    }
    return isWithinShare && usedLargeBytes() + capacity <= limitBytes - keptForSmallBytes;
  }

  private long usedLargeBytes() {
    return usedBytes - usedSmallBytes;
  }

  private void count(ByteBuffer buffer, int sign) {
    usedBytes += (long) sign * buffer.capacity();
    if (buffer.capacity() <= LARGEST_SMALL_BYTES) {
      usedSmallBytes += (long) sign * buffer.capacity();
    }
    updateScarcity();
  }

  private void updateScarcity() {
    isScarce = usedBytes > limitBytes / 2 || !waiters.isEmpty() || !overdrafts.isEmpty();
  }

  private void makeRoom(int capacity) {
    while (!idle.isEmpty() && usedBytes + idleBytes + capacity > limitBytes) {
      remove(idle.lastEntry());
    }
  }

  private ByteBuffer allocate(int capacity) throws NoMemoryException {
    try {
      return allocator.apply(capacity);
    } catch (OutOfMemoryError e) {
      while (!idle.isEmpty()) {
        remove(idle.lastEntry()); // what is kept may be what is missing
      }
      throw new NoMemoryException(capacity);
    }
  }

  private ByteBuffer remove(Map.Entry<Integer, Deque<ByteBuffer>> sameSize) {
    ByteBuffer buffer = sameSize.getValue().pop();
    idleBytes -= buffer.capacity();
    if (sameSize.getValue().isEmpty()) {
      idle.remove(sameSize.getKey());
    }
    return buffer;
  }

  private static int roundUp(int sizeBytes) {
    int step = Math.max(SMALLEST_BYTES, Integer.highestOneBit(Math.max(1, sizeBytes - 1)) / 4);
    return Math.toIntExact((sizeBytes + step - 1L) / step * step);
  }
}
