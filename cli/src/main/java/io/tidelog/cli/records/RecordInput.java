package io.tidelog.cli.records;

import java.io.IOException;

/** Reads the records of one input file. */
interface RecordInput {

  /**
   * The next record; null at the end.
   *
   * @throws InvalidLineException with a message that starts with the place
   */
  Input next() throws IOException, InvalidLineException;

  /** Where the last record came from. */
  Place place();
}
