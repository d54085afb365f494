package io.tidelog.broker.node;

import io.tidelog.storage.store.StoreEvents;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the events of a log store. */
final class LoggedEvents implements StoreEvents {
  private static final Logger LOG = LoggerFactory.getLogger(LoggedEvents.class);

  @Override
  public void happened(Kind kind, String sentence) {
    switch (kind) {
      case FAILED -> LOG.error(sentence);
      case REPAIRED, FULL, UNCLEANABLE -> LOG.warn(sentence);
      case RECOVERED, DELETED, COMPACTED -> LOG.info(sentence);
    }
  }
}
