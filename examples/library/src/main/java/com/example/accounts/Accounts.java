package com.example.accounts;

import io.tidelog.library.Log;
import io.tidelog.library.LogDirectory;
import io.tidelog.library.LogOptions;
import io.tidelog.library.LogRecord;
import io.tidelog.library.NewRecord;
import io.tidelog.library.OffsetConflictException;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * An event store. The log "events" keeps every booking. The compacted log "balances" has their
 * sums, so that opening need not read all events. Arguments: an account and an amount.
 */
public final class Accounts {
  private final Log events;
  private final Log table;
  private final Map<String, Long> balances = new HashMap<>();

  /** The offset of the next event to apply. */
  private long position;

  Accounts(LogDirectory directory) throws IOException {
    events = directory.log("events");
    // The events can rebuild what a power cut takes from the table, so it needs no fsync.
    table = directory.log("balances", LogOptions.defaults().compacted().fsync(false));
    for (LogRecord row : table.readFrom(0)) {
      balances.put(row.keyAsString(), Long.parseLong(row.valueAsString()));
      position = row.offset() + 1;
    }
    catchUp();
  }

  public static void main(String[] args) throws IOException {
    try (LogDirectory directory = LogDirectory.open("data")) {
      Accounts accounts = new Accounts(directory);
      boolean isBooked = accounts.book(args[0], Long.parseLong(args[1]));
      System.out.println((isBooked ? "balance " : "rejected at ") + accounts.balance(args[0]));
    }
  }

  /** Durably books an amount, unless it would overdraw the account. */
  boolean book(String account, long amount) throws IOException {
    while (balance(account) + amount >= 0) {
      try {
        events.appendAt(position, List.of(NewRecord.of(account, Long.toString(amount))));
        catchUp();
        return true;
      } catch (OffsetConflictException otherWriterWasFirst) {
        // Decide again, with its booking.
      }
    }
    return false;
  }

  long balance(String account) throws IOException {
    catchUp();
    return balances.getOrDefault(account, 0L);
  }

  private void catchUp() throws IOException {
    for (LogRecord event : events.readFrom(position)) {
      String account = event.keyAsString();
      position = event.offset() + 1;
      long sum = balances.merge(account, Long.parseLong(event.valueAsString()), Long::sum);
      try {
        // Each event has one row, at its own offset. So the table is always a consistent state.
        table.appendAt(event.offset(), List.of(NewRecord.of(account, Long.toString(sum))));
      } catch (OffsetConflictException otherWriterHasAddedIt) {
        // Its row is the same.
      }
    }
  }
}
