package io.tidelog.console.records;

import io.tidelog.record.HeaderCursor;
import io.tidelog.record.RecordCursor;
import io.tidelog.schemas.Filter;
import io.tidelog.schemas.format.Decoding;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** A record that a search or a filter looks at. A key or value is decoded when it is first read. */
final class Candidate implements Filter.Input {
  private static final int INTERNAL_DECODING_WORK = 4096;

  /** The most headers of one name that a filter sees. */
  private static final int MAX_HEADERS = 10_000;

  private final RecordQuery query;
  private final int partition;
  private final RecordCursor record;

  /** The key and the value, once they are decoded: JSON, or else the stored bytes. */
  private final ByteBuffer[] parts = new ByteBuffer[2];

  private final boolean[] isKnown = new boolean[2];
  private boolean hasJson;
  private String error;
  private long work;

  Candidate(RecordQuery query, int partition, RecordCursor record) {
    this.query = query;
    this.partition = partition;
    this.record = record;
  }

  boolean matches() {
    boolean matches =
        (query.filter() == null || query.filter().matches(this))
            && (query.search() == null || hasText(query.search()));
    if (!matches && error != null) {
      query.decoder().noteUndecoded(partition, record.offset(), error);
    }
    return matches;
  }

  private boolean hasText(TextSearch search) {
    boolean isInternal = query.topic().isInternal();
    if (!isInternal && search.matches(record.key(), record.value(), record)) {
      return true;
    }
    ByteBuffer key = search.covers(TextSearch.Scope.KEY) ? part(0) : null;
    ByteBuffer value = search.covers(TextSearch.Scope.VALUE) ? part(1) : null;
    return ((isInternal || hasJson) && search.matches(key, value, record))
        || (value != null && query.pasted() != null && query.pasted().matches(this));
  }

  /** What {@link #matches} took beyond reading the record, in units that compare with bytes. */
  long work() {
    return work;
  }

  private ByteBuffer part(int index) {
    if (!isKnown[index] && query.topic().isInternal()) {
      work += INTERNAL_DECODING_WORK;
      Decoded decoded = Decoded.of(query.topic().name(), record);
      parts[0] = decoded.error() == null ? decoded.keyJson() : record.key();
      parts[1] = decoded.error() == null ? decoded.valueJson() : record.value();
      isKnown[0] = true;
      isKnown[1] = true;
    } else if (!isKnown[index]) {
      isKnown[index] = true;
      parts[index] = index == 0 ? record.key() : record.value();
      var decoded = query.decoder().decode(record, index == 0);
      work += decoded == null ? 0 : decoded.work();
      if (decoded != null && decoded.json() != null) {
        parts[index] = ByteBuffer.wrap(decoded.json());
        hasJson = true;
      } else if (decoded != null) {
        error = decoded.error();
      }
    }
    return parts[index];
  }

  /** Each comparison reads and copies it again, so it sees no more than could be decoded. */
  private ByteBuffer counted(ByteBuffer bytes) {
    if (bytes == null) {
      return null;
    }
    int length = Math.min(bytes.remaining(), Decoding.MAX_BYTES);
    work += length;
    return bytes.slice(bytes.position(), length);
  }

  @Override
  public ByteBuffer key() {
    return counted(part(0));
  }

  @Override
  public ByteBuffer value() {
    return counted(part(1));
  }

  @Override
  public List<ByteBuffer> headers(String name) {
    work += record.sizeBytes();
    ByteBuffer wanted = StandardCharsets.UTF_8.encode(name);
    List<ByteBuffer> values = new ArrayList<>();
    HeaderCursor headers = record.headers();
    while (headers.next() && values.size() < MAX_HEADERS) {
      if (headers.key().equals(wanted)) {
        values.add(counted(headers.value()));
      }
    }
    return values;
  }

  @Override
  public int partition() {
    return partition;
  }

  @Override
  public long offset() {
    return record.offset();
  }

  @Override
  public long timestamp() {
    return record.timestamp();
  }
}
