package io.tidelog.disk;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;

/**
 * Who can read a directory besides its owner. The directories above it count too, because a private
 * home directory protects everything in it.
 */
@NullMarked
public final class Readers {
  private static final int GROUP = 0b111_000;
  private static final int OTHERS = 0b111;
  private static final int READ_AND_ENTER = 0b101;
  private static final int ENTER = 0b001;
  private static final int NO_GROUP = -1;
  private static final String MODE = "unix:mode";
  private static final String GROUP_ID = "unix:gid";

  private Readers() {}

  /** Whether some users of this machine cannot read a directory. On Windows that is assumed. */
  public static boolean areLimited(Path directory) throws IOException {
    return !hasModes(directory) || excluded(directory, NO_GROUP) != 0;
  }

  /** See {@link Disk#restrictLike}. */
  static void restrictLike(Path source, Path copy) throws IOException {
    if (!hasModes(copy)) {
      if (OperatingSystem.IS_WINDOWS && OperatingSystem.howToMakePrivate(source).isEmpty()) {
        OperatingSystem.makePrivate(copy);
      }
      return;
    }
    int group = number(copy, GROUP_ID);
    int mode = number(copy, MODE);
    int unwanted = excluded(source, group);
    if ((mode & unwanted) == 0) {
      return;
    }
    try {
      Files.setAttribute(copy, MODE, mode & ~unwanted);
    } catch (FileSystemException notOwnerOrNoModes) {
      // A mount can also ignore the change without an error, so only the result counts.
    }
    if ((unwanted & ~excluded(copy, group)) != 0) {
      throw new FileSystemException(
          copy.toString(),
          null,
          "users who cannot read %s can read this directory, and its mode cannot be changed. Put it below a private directory."
              .formatted(source));
    }
  }

  /** The bits of a mode that would admit users who cannot read a directory. */
  private static int excluded(Path directory, int group) throws IOException {
    int excluded = 0;
    int needed = READ_AND_ENTER;
    for (Path path = directory.toRealPath(); path != null; path = path.getParent()) {
      int mode = number(path, MODE);
      if ((mode & needed) != needed) {
        boolean admitsGroup = ((mode >> 3) & needed) == needed && number(path, GROUP_ID) == group;
        excluded |= admitsGroup ? OTHERS : GROUP | OTHERS;
      }
      needed = ENTER;
    }
    return excluded;
  }

  private static boolean hasModes(Path path) {
    return path.getFileSystem().supportedFileAttributeViews().contains("unix");
  }

  private static int number(Path path, String attribute) throws IOException {
    return (Integer) Files.getAttribute(path, attribute);
  }
}
