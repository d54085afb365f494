package io.tidelog.config;

import java.util.Map;

/** An SLF4J logger factory whose levels clients may alter. Levels have the names of Log4j's. */
public interface AdjustableLogging {
  /** The ancestor of all loggers. */
  String ROOT = "root";

  /** The level in effect for each logger and each of its ancestors, sorted by name. */
  Map<String, String> levels();

  /** Sets the level of a logger, and of its descendants that have no level of their own. */
  void setLevel(String logger, String level);

  /** Undoes {@link #setLevel}. */
  void resetLevel(String logger);
}
