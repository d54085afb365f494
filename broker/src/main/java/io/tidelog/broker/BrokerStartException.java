package io.tidelog.broker;

import io.tidelog.disk.DiskFullException;
import io.tidelog.disk.DiskLockedException;
import io.tidelog.disk.NotAFileException;
import io.tidelog.metadata.RejectedDirectoryException;
import io.tidelog.net.ListenException;
import io.tidelog.security.auth.SecuritySettingException;
import io.tidelog.storage.tools.verify.LostMetadataException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;

/**
 * A broker could not start. The message is one line that names the file, directory or address and
 * says what to do. Nothing is left running or locked.
 */
public final class BrokerStartException extends IOException {
  private static final long serialVersionUID = 1L;

  private final StartupError error;

  private BrokerStartException(StartupError error, String message, Throwable cause) {
    super(message, cause);
    this.error = error;
  }

  public static BrokerStartException of(StartupError error, String message) {
    return new BrokerStartException(error, message, null);
  }

  static BrokerStartException because(IOException cause) {
    if (cause instanceof BrokerStartException complete) {
      return complete;
    }
    StartupError error = classify(cause);
    return new BrokerStartException(error, explain(error, cause), cause);
  }

  static BrokerStartException because(InvalidSettingException cause) {
    return new BrokerStartException(cause.error(), cause.getMessage(), cause);
  }

  /** The kind of error. Unlike the message, it is stable between releases. */
  public StartupError error() {
    return error;
  }

  private static StartupError classify(IOException cause) {
    if (cause instanceof RejectedDirectoryException rejected) {
      return switch (rejected.reason()) {
        case ZOOKEEPER_DIRECTORY -> StartupError.ZOOKEEPER_DIRECTORY;
        case MISSING_META_PROPERTIES -> StartupError.MISSING_META_PROPERTIES;
        case IDENTITY_MISMATCH -> StartupError.IDENTITY_MISMATCH;
        case DUPLICATE_PARTITION -> StartupError.DUPLICATE_PARTITION;
        case MISSING_METADATA_LOG -> StartupError.MISSING_METADATA_LOG;
        case MISSING_LOG_DIR -> StartupError.MISSING_LOG_DIR;
        case MULTI_NODE_CLUSTER -> StartupError.MULTI_NODE_CLUSTER;
        case UNSUPPORTED_METADATA -> StartupError.UNSUPPORTED_METADATA;
        case UNSUPPORTED_MESSAGE_FORMAT -> StartupError.UNSUPPORTED_MESSAGE_FORMAT;
        case UNSUPPORTED_TOPIC_CONFIG -> StartupError.UNSUPPORTED_TOPIC_CONFIG;
        case SINGLE_NODE_DIRECTORY -> StartupError.SINGLE_NODE_DIRECTORY;
        case UNREADABLE_METADATA_LOG -> StartupError.UNREADABLE_METADATA_LOG;
      };
    }
    if (cause instanceof SecuritySettingException) {
      return StartupError.INVALID_SETTING;
    }
    if (cause instanceof ListenException) {
      return StartupError.LISTEN_FAILED;
    }
    if (cause instanceof DiskLockedException) {
      return StartupError.DIRECTORY_LOCKED;
    }
    if (cause instanceof DiskFullException) {
      return StartupError.DISK_FULL;
    }
    if (cause instanceof LostMetadataException) {
      return StartupError.CORRUPT_METADATA_LOG;
    }
    if (cause instanceof AccessDeniedException) {
      return StartupError.PERMISSION_DENIED;
    }
    if (cause instanceof NotAFileException
        || cause instanceof NotDirectoryException
        || cause instanceof FileAlreadyExistsException) {
      return StartupError.WRONG_FILE_TYPE;
    }
    return cause instanceof NoSuchFileException ? StartupError.MISSING_FILE : StartupError.IO_ERROR;
  }

  /** Tidelog's own exceptions have complete messages; the JDK's give little more than a path. */
  private static String explain(StartupError error, IOException cause) {
    if (cause instanceof LostMetadataException lost) {
      return "%s. Run tidelog repair %s to see what is lost, or restore %s from a backup."
          .formatted(lost.getMessage(), lost.folder().getParent(), lost.folder());
    }
    if (cause instanceof FileSystemException file && !(cause instanceof NotAFileException)) {
      String problem =
          switch (error) {
            case PERMISSION_DENIED -> ": permission denied. Give this user read and write access";
            case WRONG_FILE_TYPE -> " is a file, expected a directory. Move it away";
            case MISSING_FILE -> " does not exist. Restore it";
            case IO_ERROR ->
                file.getReason() == null
                    ? null
                    : " cannot be used (" + file.getReason() + "). Make it readable and writable";
            default -> null;
          };
      if (problem != null) {
        return file.getFile() + problem + ", or choose another directory with log.dirs.";
      }
    }
    return error == StartupError.IO_ERROR
        ? "Cannot open the data directory: " + cause.getMessage()
        : cause.getMessage();
  }
}
