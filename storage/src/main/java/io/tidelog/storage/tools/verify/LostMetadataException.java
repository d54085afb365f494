package io.tidelog.storage.tools.verify;

import java.io.IOException;
import java.nio.file.Path;

/**
 * The metadata log is corrupt or incomplete, so it does not show which topics exist and how they
 * are configured. The message is one sentence that names the file.
 */
public final class LostMetadataException extends IOException {
  private static final long serialVersionUID = 1L;

  private final transient Path folder;

  /**
   * @param folder the directory of the metadata log
   * @param sentence what was found and what was expected, without a full stop
   */
  public LostMetadataException(Path folder, String sentence) {
    super(sentence);
    this.folder = folder;
  }

  public Path folder() {
    return folder;
  }
}
