package io.tidelog.testkit;

import java.util.Arrays;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Lists the threads of this JVM, for tests that claim that none is started or left behind. */
public final class LiveThreads {
  private LiveThreads() {}

  /** A new set of the live threads whose name passes the test. */
  public static Set<Thread> named(Predicate<String> name) {
    ThreadGroup root = Thread.currentThread().getThreadGroup();
    while (root.getParent() != null) {
      root = root.getParent();
    }
    for (int size = 256; ; size *= 2) {
      Thread[] threads = new Thread[size];
      int count = root.enumerate(threads);
      if (count < size) {
        return Arrays.stream(threads, 0, count)
            .filter(thread -> thread.isAlive() && name.test(thread.getName()))
            .collect(Collectors.toSet());
      }
    }
  }

  /** A new set of all live threads. */
  public static Set<Thread> all() {
    return named(name -> true);
  }
}
