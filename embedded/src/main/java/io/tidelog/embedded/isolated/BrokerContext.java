package io.tidelog.embedded.isolated;

/**
 * What a thread needs to work for one broker. A user's thread takes it on for the length of a call,
 * and the threads that the broker starts inherit it.
 */
final class BrokerContext {
  private static final ThreadLocal<BrokerContext> CURRENT = new InheritableThreadLocal<>();

  private volatile boolean isMuted;

  /** Runs the work with the isolated context class loader, in which Kafka looks up names. */
  void run(Runnable work) {
    Thread thread = Thread.currentThread();
    ClassLoader callers = thread.getContextClassLoader();
    thread.setContextClassLoader(BrokerContext.class.getClassLoader());
    CURRENT.set(this);
    try {
      work.run();
    } finally {
      CURRENT.remove();
      thread.setContextClassLoader(callers);
    }
  }

  /** A crashed broker is muted, because its shutdown can only report failed writes. */
  void setMuted(boolean isMuted) {
    this.isMuted = isMuted;
  }

  static boolean isCurrentMuted() {
    BrokerContext current = CURRENT.get();
    return current != null && current.isMuted;
  }
}
