package io.tidelog.schemas.source;

import java.io.IOException;
import java.util.Optional;
import java.util.UUID;

/**
 * A place that has schemas. A look-up is empty if the source lacks the schema, and throws if the
 * source cannot be read. The message is then a lower-case clause for the user.
 */
public interface SchemaSource extends AutoCloseable {
  /** The newest version of a subject that is not deleted. */
  int LATEST = -1;

  /** For messages, such as "the topic _schemas". */
  String name();

  Optional<Registered> byId(int id) throws IOException;

  /** The result has the id 0 if the source does not name one. */
  Optional<Registered> byGuid(UUID guid) throws IOException;

  Optional<Registered> bySubject(String subject, int version) throws IOException;

  @Override
  default void close() {}
}
