package io.tidelog.cli.records;

import org.jspecify.annotations.NullMarked;

/** Where a record comes from. It becomes text only for a message. */
@NullMarked
record Place(String file, long line) {
  @Override
  public String toString() {
    return file + " line " + line;
  }
}
