package io.tidelog.record;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The consecutive big-endian fields of a fixed-size structure, for tools that explain bytes. The
 * class that owns a format defines its layout.
 *
 * @param fields in order, without gaps
 */
public record Layout(List<Field> fields) {

  /**
   * A field.
   *
   * @param name as in the table of the format
   * @param at where it begins
   * @param size 1, 2, 4 or 8 bytes
   */
  public record Field(String name, int at, int size) {

    /** Reads the field's signed value from a structure that begins at {@code start}. */
    public long valueIn(ByteBuffer buffer, int start) {
      return switch (size) {
        case Byte.BYTES -> buffer.get(start + at);
        case Short.BYTES -> buffer.getShort(start + at);
        case Integer.BYTES -> buffer.getInt(start + at);
        case Long.BYTES -> buffer.getLong(start + at);
        default -> throw new IllegalStateException("no number has " + size + " bytes");
      };
    }
  }

  public Layout {
    fields = List.copyOf(fields);
  }

  /** Returns a layout without fields; add them with {@link #then}. */
  public static Layout empty() {
    return new Layout(List.of());
  }

  /** Returns a copy with one more field at the end. */
  public Layout then(String name, int size) {
    List<Field> more = new ArrayList<>(fields);
    more.add(new Field(name, sizeBytes(), size));
    return new Layout(more);
  }

  /** The total size of the fields. */
  public int sizeBytes() {
    return fields.isEmpty() ? 0 : last().at + last().size;
  }

  private Field last() {
    return fields.get(fields.size() - 1);
  }

  /** Returns the field that contains this byte position. */
  public Field at(int position) {
    for (Field field : fields) {
      if (position < field.at + field.size) {
        return field;
      }
    }
    throw new IndexOutOfBoundsException(position + " of " + sizeBytes());
  }
}
