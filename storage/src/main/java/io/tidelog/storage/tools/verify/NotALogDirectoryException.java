package io.tidelog.storage.tools.verify;

import java.io.IOException;
import java.nio.file.Path;

/** A directory holds nothing that could be checked. */
public final class NotALogDirectoryException extends IOException {
  private static final long serialVersionUID = 1L;

  NotALogDirectoryException(Path directory) {
    super(
        directory
            + " is neither a data directory nor a partition directory. Pass a directory from log.dirs,"
            + " or a partition in it such as orders-0.");
  }
}
