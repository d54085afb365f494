package io.tidelog.testkit;

import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/**
 * The seeded random choices of one crash. A quarter of all crashes lose nothing, and a quarter lose
 * everything that was not synced. In the others the choice is made for each file and, if it is
 * mixed there too, for each block.
 */
final class CrashLuck {

  /** How many of the unsynced changes survive. */
  enum Mood {
    KEEPS_ALL,
    DROPS_ALL,
    /** The journal has the names and lengths, but no block was written. */
    KEEPS_LENGTH,
    MIXED
  }

  private final RandomGenerator random;
  private final Mood mood;

  CrashLuck(long seed) {
    this.random = new SplittableRandom(seed);
    this.mood = draw();
  }

  private CrashLuck(Mood mood) {
    this.random = new SplittableRandom(0);
    this.mood = mood;
  }

  static CrashLuck losesNothing() {
    return new CrashLuck(Mood.KEEPS_ALL);
  }

  static CrashLuck losesEverything() {
    return new CrashLuck(Mood.DROPS_ALL);
  }

  static CrashLuck losesAllBlocks(long seed) {
    return new CrashLuck(
        new SplittableRandom(seed).nextBoolean() ? Mood.DROPS_ALL : Mood.KEEPS_LENGTH);
  }

  private Mood draw() {
    int drawn = random.nextInt(4);
    return drawn == 0 ? Mood.KEEPS_ALL : drawn == 1 ? Mood.DROPS_ALL : Mood.MIXED;
  }

  /** Chooses the outcome for the blocks and the length of one file. */
  Mood moodOfFile() {
    return mood == Mood.MIXED ? draw() : mood;
  }

  /** Chooses whether one unsynced creation, rename or deletion survives. */
  boolean keepsName() {
    return mood == Mood.MIXED ? random.nextBoolean() : mood != Mood.DROPS_ALL;
  }

  boolean coin() {
    return random.nextBoolean();
  }

  /** A random number from 0 to the bound, exclusive. */
  int below(int bound) {
    return random.nextInt(bound);
  }
}
