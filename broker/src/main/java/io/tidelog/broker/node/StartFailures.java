package io.tidelog.broker.node;

import io.tidelog.broker.BrokerStartException;
import io.tidelog.broker.InvalidSettingException;
import io.tidelog.broker.StartupError;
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
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Gives a failure of startup its code, and a message that says what to do. */
@NullMarked
final class StartFailures {
  private StartFailures() {}

  static BrokerStartException of(IOException cause) {
    if (cause instanceof BrokerStartException complete) {
      return complete;
    }
    StartupError error = classify(cause);
    return of(error, explain(error, cause), cause);
  }

  static BrokerStartException of(InvalidSettingException cause) {
    return of(cause.error(), cause.getMessage(), cause);
  }

  private static BrokerStartException of(
      StartupError error, @Nullable String message, Exception cause) {
    BrokerStartException failure = BrokerStartException.of(error, message);
    failure.initCause(cause);
    return failure;
  }

  private static StartupError classify(IOException cause) {
    return switch (cause) {
      case RejectedDirectoryException rejected ->
          switch (rejected.reason()) {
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
      case SecuritySettingException _ -> StartupError.INVALID_SETTING;
      case ListenException _ -> StartupError.LISTEN_FAILED;
      case DiskLockedException _ -> StartupError.DIRECTORY_LOCKED;
      case DiskFullException _ -> StartupError.DISK_FULL;
      case LostMetadataException _ -> StartupError.CORRUPT_METADATA_LOG;
      case AccessDeniedException _ -> StartupError.PERMISSION_DENIED;
      case NotAFileException _, NotDirectoryException _, FileAlreadyExistsException _ ->
          StartupError.WRONG_FILE_TYPE;
      case NoSuchFileException _ -> StartupError.MISSING_FILE;
      default -> StartupError.IO_ERROR;
    };
  }

  /** Tidelog's own exceptions have complete messages; the JDK's give little more than a path. */
  private static @Nullable String explain(StartupError error, IOException cause) {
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
