package io.tidelog.simulation;

import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Finds the tasks that read many objects of one class, as any walk over partitions does. {@link
 * ReadCountingLoader} makes the product call it. It is for one thread.
 */
public final class Walks {
  /** A task that serves a few partitions reads no more objects of one class. */
  private static final int FEW = 16;

  private static final int NAMED_FRAMES = 4;
  private static final Map<Class<?>, Reads> IN_TASK = new HashMap<>();
  private static boolean isCounting;

  private static final class Reads {
    final Set<Object> objects = Collections.newSetFromMap(new IdentityHashMap<>());
    String caller = "";
  }

  private final Map<String, Long> visitsByCaller = new HashMap<>();

  /** Called before each read of a field. */
  public static void read(Object owner) {
    if (isCounting && owner != null) {
      Reads reads = IN_TASK.computeIfAbsent(owner.getClass(), type -> new Reads());
      if (reads.objects.add(owner) && reads.objects.size() == FEW + 1) {
        reads.caller = caller();
      }
    }
  }

  /** The outermost frames of the product name the task, and the innermost the loop. */
  private static String caller() {
    List<String> frames =
        StackWalker.getInstance()
            .walk(stack ->
                stack
                    .filter(frame -> ReadCountingLoader.isProduct(frame.getClassName()))
                    .map(frame ->
                        frame.getClassName().replaceAll(".*\\.", "") + "." + frame.getMethodName())
                    .toList());
    return frames.size() <= 2 * NAMED_FRAMES
        ? String.join(" < ", frames)
        : String.join(" < ", frames.subList(0, NAMED_FRAMES))
            + " < ... < "
            + String.join(" < ", frames.subList(frames.size() - NAMED_FRAMES, frames.size()));
  }

  /** Runs a task, and counts its longest walk. */
  void count(Runnable task) {
    isCounting = true;
    try {
      task.run();
    } finally {
      isCounting = false;
    }
    IN_TASK.values().stream()
        .filter(reads -> reads.objects.size() > FEW)
        .max(
            Comparator.comparingInt((Reads reads) -> reads.objects.size())
                .thenComparing(reads -> reads.caller))
        .ifPresent(
            reads -> visitsByCaller.merge(reads.caller, (long) reads.objects.size(), Long::sum));
    IN_TASK.clear();
  }

  long visits() {
    return visitsByCaller.values().stream().mapToLong(Long::longValue).sum();
  }

  /** A line for each caller, with the most visits first. */
  String callers() {
    return visitsByCaller.entrySet().stream()
        .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
        .map(each -> "\n    " + each.getValue() + " in " + each.getKey())
        .collect(Collectors.joining());
  }
}
