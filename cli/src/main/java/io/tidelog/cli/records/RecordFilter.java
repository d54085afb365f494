package io.tidelog.cli.records;

import io.tidelog.cli.terminal.CommandException;
import io.tidelog.schemas.Filter;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.apache.kafka.common.header.Header;

/** Applies the console's filters to the records of a consumer. */
final class RecordFilter {
  private RecordFilter() {}

  /** Passes the records that match all expressions. */
  static Predicate<Consumed> of(List<String> expressions) {
    Predicate<Consumed> all = record -> true;
    for (String expression : expressions) {
      try {
        Filter filter = Filter.parse(expression);
        all = all.and(record -> filter.matches(new Fields(record)));
      } catch (IllegalArgumentException invalid) {
        throw CommandException.usage("--filter is invalid: " + invalid.getMessage());
      }
    }
    return all;
  }

  private record Fields(Consumed consumed) implements Filter.Input {
    @Override
    public ByteBuffer key() {
      return RecordFormat.wrap(consumed.content(Side.KEY));
    }

    @Override
    public ByteBuffer value() {
      return RecordFormat.wrap(consumed.content(Side.VALUE));
    }

    @Override
    public List<ByteBuffer> headers(String name) {
      List<ByteBuffer> values = new ArrayList<>();
      for (Header header : consumed.record().headers().headers(name)) {
        values.add(RecordFormat.wrap(header.value()));
      }
      return values;
    }

    @Override
    public int partition() {
      return consumed.record().partition();
    }

    @Override
    public long offset() {
      return consumed.record().offset();
    }

    @Override
    public long timestamp() {
      return consumed.record().timestamp();
    }
  }
}
