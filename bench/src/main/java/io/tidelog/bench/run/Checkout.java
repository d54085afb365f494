package io.tidelog.bench.run;

import io.tidelog.testkit.ChildJvm;
import java.nio.file.Path;

/** What every benchmark uses. The working directory is the root of the checkout. */
public final class Checkout {
  public static final Path LAUNCHER = Path.of("./tidelog");
  public static final Path RESULTS = Path.of("bench/results");

  /** Runs Kafka and the clients. The launcher chooses the same Java. */
  public static final Path JAVA = ChildJvm.java();

  private Checkout() {}
}
