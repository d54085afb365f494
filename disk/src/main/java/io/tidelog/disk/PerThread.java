package io.tidelog.disk;

import java.lang.ref.WeakReference;
import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A {@link ThreadLocal} for code that runs on an application's threads. They outlive the
 * application in a container, so a thread's strong reference to a value would keep Tidelog's class
 * loader in memory. Here the values belong to this object instead.
 */
@NullMarked
public final class PerThread<T> {
  private final ThreadLocal<WeakReference<T>> ofThread = new ThreadLocal<>();
  private final Map<Thread, T> values = Collections.synchronizedMap(new WeakHashMap<>());
  private final Supplier<T> initial;

  public PerThread(Supplier<T> initial) {
    this.initial = initial;
  }

  /** The value of this thread. Only the first call allocates, or takes a lock. */
  public T get() {
    T value = getIfPresent();
    if (value == null) {
      value = initial.get();
      values.put(Thread.currentThread(), value);
      ofThread.set(new WeakReference<>(value));
    }
    return value;
  }

  /** Null if this thread has never called {@link #get}. */
  @Nullable T getIfPresent() {
    WeakReference<T> known = ofThread.get();
    return known == null ? null : known.get();
  }
}
