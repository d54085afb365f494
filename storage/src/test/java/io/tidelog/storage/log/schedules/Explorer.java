package io.tidelog.storage.log.schedules;

import io.tidelog.storage.log.schedules.RaceDisk.Race;
import io.tidelog.testkit.Sample;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;

/** Chooses schedules for threads, each a list of steps, and runs every one on a new subject. */
final class Explorer {
  private static final ClassLoader LOADER = new SwitchPointLoader();
  private static final int MAX_PREEMPTIONS = 4;

  private final Constructor<? extends Subject> subjects;
  private final Race race;

  Explorer(Class<? extends Subject> type, Race race) throws ReflectiveOperationException {
    this.subjects =
        LOADER.loadClass(type.getName()).asSubclass(Subject.class).getConstructor(Race.class);
    this.race = race;
  }

  /** Lets each thread begin, and preempts once at each switch point of the sample. */
  void preemptOnce(List<List<Step>> threads, Sample sample) throws Exception {
    List<List<Step>> order = new ArrayList<>(threads);
    for (int i = 0; i < order.size(); i++) {
      for (int point : sample.of(run(order, Set.of())).toArray()) {
        run(order, Set.of(point));
      }
      Collections.rotate(order, 1);
    }
  }

  /** Runs schedules with several preemptions. */
  void preemptRandomly(List<List<Step>> threads, int schedules, Random random) throws Exception {
    List<List<Step>> order = new ArrayList<>(threads);
    int points = run(order, Set.of());
    for (int i = 0; i < schedules; i++) {
      Collections.shuffle(order, random);
      Set<Integer> preemptions = new TreeSet<>();
      random.ints(random.nextInt(2, MAX_PREEMPTIONS + 1), 0, points).forEach(preemptions::add);
      points = Math.max(points, run(order, preemptions));
    }
  }

  /** Runs one schedule, and returns the number of its switch points. */
  int run(List<List<Step>> threads, Set<Integer> preemptions) throws Exception {
    Subject subject = subjects.newInstance(race);
    Schedule schedule = new Schedule(preemptions);
    try {
      schedule.run(
          threads.stream().<Runnable>map(steps -> () -> steps.forEach(subject::run)).toList());
      subject.finish();
    } catch (AssertionError | IOException | RuntimeException e) {
      AssertionError failure =
          new AssertionError(
              "threads %s, preempted at %s: %s".formatted(threads, preemptions, e.getMessage()), e);
      schedule.switches().forEach(failure::addSuppressed);
      throw failure;
    }
    return schedule.switchPoints();
  }
}
