package io.tidelog.schemas.source;

import java.io.IOException;

/** The source works, but does not serve this schema, for example because its id has several. */
public final class WithheldSchemaException extends IOException {
  WithheldSchemaException(String message) {
    super(message);
  }
}
