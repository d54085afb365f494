package io.tidelog.disk;

import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.AclEntry;
import java.nio.file.attribute.AclEntryFlag;
import java.nio.file.attribute.AclEntryPermission;
import java.nio.file.attribute.AclEntryType;
import java.nio.file.attribute.AclFileAttributeView;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * What differs between operating systems for commands: private files, and the user's directories.
 */
public final class OperatingSystem {
  static final boolean IS_WINDOWS = File.separatorChar == '\\';

  private OperatingSystem() {}

  /** Where programs keep this user's settings. */
  public static Optional<Path> configDirectory(Map<String, String> environment) {
    for (String variable : List.of("XDG_CONFIG_HOME", IS_WINDOWS ? "APPDATA" : "HOME")) {
      String value = environment.getOrDefault(variable, "");
      if (!value.isBlank()) {
        return Optional.of(Path.of(value, variable.equals("HOME") ? ".config" : ""));
      }
    }
    return Optional.empty();
  }

  /** Lets only the owner use a file, or a directory and what is created in it. */
  public static void makePrivate(Path path) throws IOException {
    boolean isDirectory = Files.isDirectory(path);
    if (!IS_WINDOWS) {
      Files.setPosixFilePermissions(
          path, PosixFilePermissions.fromString(isDirectory ? "rwx------" : "rw-------"));
      return;
    }
    AclEntry.Builder entry =
        AclEntry.newBuilder()
            .setType(AclEntryType.ALLOW)
            .setPrincipal(userOf(path))
            .setPermissions(EnumSet.allOf(AclEntryPermission.class));
    if (isDirectory) {
      entry.setFlags(AclEntryFlag.FILE_INHERIT, AclEntryFlag.DIRECTORY_INHERIT);
    }
    aclOf(path).setAcl(List.of(entry.build()));
  }

  /** What an administrator creates belongs to the group of administrators. */
  private static UserPrincipal userOf(Path path) throws IOException {
    UserPrincipal owner = Files.getOwner(path);
    return owner instanceof GroupPrincipal
        ? path.getFileSystem()
            .getUserPrincipalLookupService()
            .lookupPrincipalByName(System.getProperty("user.name"))
        : owner;
  }

  /** The command that makes a file private, if other users have access to it. */
  public static Optional<String> howToMakePrivate(Path file) throws IOException {
    if (!IS_WINDOWS) {
      return PosixFilePermissions.toString(Files.getPosixFilePermissions(file)).endsWith("------")
          ? Optional.empty()
          : Optional.of("chmod 600 " + file);
    }
    Set<UserPrincipal> others = allowedTo(file);
    others.remove(userOf(file));
    // These are the system and the administrators, whose names depend on the language.
    others.removeAll(allowedTo(Path.of(System.getProperty("user.home"))));
    return others.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "icacls \"%s\" /inheritance:r /grant:r \"%s:F\""
                .formatted(file, System.getProperty("user.name")));
  }

  private static Set<UserPrincipal> allowedTo(Path path) throws IOException {
    Set<UserPrincipal> allowed = new HashSet<>();
    for (AclEntry entry : aclOf(path).getAcl()) {
      if (entry.type() == AclEntryType.ALLOW
          && entry.permissions().contains(AclEntryPermission.READ_DATA)) {
        allowed.add(entry.principal());
      }
    }
    return allowed;
  }

  public static void copyPermissions(Path from, Path to) throws IOException {
    if (IS_WINDOWS) {
      aclOf(to).setAcl(aclOf(from).getAcl());
    } else {
      Files.setPosixFilePermissions(to, Files.getPosixFilePermissions(from));
    }
  }

  private static AclFileAttributeView aclOf(Path path) {
    return Files.getFileAttributeView(path, AclFileAttributeView.class);
  }

  /**
   * Creates a directory durably. It is private if the file system has permissions. One that exists
   * keeps its own.
   */
  public static void createPrivateDirectory(Path directory) throws IOException {
    if (!Files.exists(directory)) {
      Path parent = directory.toAbsolutePath().getParent();
      if (parent != null) {
        createPrivateDirectory(parent);
      }
      Disk disk = new NioDisk();
      disk.makePrivate(
          directory.getFileSystem().supportedFileAttributeViews().contains("posix")
              ? Files.createDirectories(
                  directory,
                  PosixFilePermissions.asFileAttribute(
                      PosixFilePermissions.fromString("rwx------")))
              : Files.createDirectories(directory));
      disk.syncDirectory(parent);
    }
  }

  /** Creates or replaces a file durably. It is private from its creation, and appears whole. */
  public static void writePrivate(Path file, byte[] contents) throws IOException {
    Disk disk = new NioDisk();
    Path directory = file.toAbsolutePath().getParent();
    Path staged = Files.createTempFile(directory, ".new", "");
    try {
      disk.makePrivate(staged);
      try (DiskFile out = disk.open(staged)) {
        out.write(ByteBuffer.wrap(contents), 0);
        out.sync();
      }
      disk.rename(staged, file);
      disk.syncDirectory(directory);
    } finally {
      Files.deleteIfExists(staged);
    }
  }
}
