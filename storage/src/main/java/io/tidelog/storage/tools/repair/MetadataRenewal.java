package io.tidelog.storage.tools.repair;

import io.tidelog.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Rebuilds the metadata log from its readable records. They depend on each other, so a corrupt
 * range cannot simply be removed, and only the broker module can decode them.
 */
@FunctionalInterface
public interface MetadataRenewal {

  /**
   * Plans the step and changes nothing.
   *
   * @param folder the directory of the metadata log
   * @throws IOException if the remaining files cannot be read or decoded
   */
  RepairStep plan(Disk disk, Path folder) throws IOException;
}
