package io.tidelog.storage.log.schedules;

import java.io.IOException;

/** What the threads of one schedule share. Its class comes from the {@link SwitchPointLoader}. */
public interface Subject {
  void run(Step step);

  /** Throws if the steps, which have all ended, violated a property. */
  void finish() throws IOException;
}
