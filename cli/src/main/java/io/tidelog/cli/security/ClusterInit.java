package io.tidelog.cli.security;

import static io.tidelog.cli.security.ClusterLayout.AUTHORITY;
import static io.tidelog.cli.security.ClusterLayout.NODE_KEY;
import static io.tidelog.cli.security.ClusterLayout.directoryOf;
import static io.tidelog.cli.security.InitFiles.CLIENT;
import static io.tidelog.cli.security.InitFiles.DATA;
import static io.tidelog.cli.security.InitFiles.SERVER;
import static java.nio.charset.StandardCharsets.US_ASCII;

import io.tidelog.cli.terminal.CommandException;
import io.tidelog.config.ClusterSettings;
import io.tidelog.controller.CredentialAlteration;
import io.tidelog.disk.NioDisk;
import io.tidelog.disk.OperatingSystem;
import io.tidelog.metadata.BootstrapFile;
import io.tidelog.security.certificate.CertifiedKey;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.metadata.UserScramCredentialRecord;

/**
 * Writes the files of a cluster: a directory for each node, and beside them the files that must not
 * be copied to any node. Each operation returns the names of what it wrote.
 */
final class ClusterInit {
  static final String AUTHORITY_KEY = "authority.key";

  private static final Duration AUTHORITY_VALIDITY = Duration.ofDays(3650);
  private static final int MAX_KEY_BYTES = 1 << 16;
  private static final Pattern CONTROLLERS =
      Pattern.compile("(?m)^controller\\.quorum\\.bootstrap\\.servers=([^\\\\\\r\\n]+)$");

  private final Path directory;
  private final ClusterLayout layout;
  private final InstantSource clock;
  private final Duration validity;

  /** Null without security. */
  private CertifiedKey authority;

  private Instant expiry;

  /** Added nodes get the edits of the first. */
  private List<SiblingEdits> siblings = List.of();

  /**
   * @param validity of the nodes' new certificates
   */
  ClusterInit(Path directory, ClusterLayout layout, InstantSource clock, Duration validity) {
    this.directory = directory;
    this.layout = layout;
    this.clock = clock;
    this.validity = validity;
  }

  List<String> create() {
    List<String> names = new ArrayList<>(directories(layout.hosts()));
    if (layout.isSecure()) {
      names.addAll(List.of(AUTHORITY_KEY, AUTHORITY));
    }
    names.addAll(List.of(CLIENT, ClusterLayout.FILE));
    ClusterLayout.requireDistinct(names);
    NewFiles.requireAbsent(directory, names);
    NewFiles.write(
        directory,
        names,
        files -> {
          List<UserScramCredentialRecord> admin = List.of();
          if (layout.isSecure()) {
            String password = InitFiles.secret();
            admin =
                NewUser.withDefaults(layout.admin()).credentials(password).stream()
                    .map(CredentialAlteration::recordOf)
                    .toList();
            authority =
                CertifiedKey.authority(
                    "CN=Tidelog cluster " + layout.clusterId(),
                    clock.instant(),
                    AUTHORITY_VALIDITY);
            String certificate = authority.certificatePem();
            files.addSecret(AUTHORITY_KEY, authority.pem());
            files.add(AUTHORITY, certificate);
            files.addSecret(
                CLIENT, InitFiles.client(layout.brokers(), layout.admin(), password, certificate));
          } else {
            files.add(CLIENT, "bootstrap.servers=" + layout.brokers() + "\n");
          }
          for (String host : layout.hosts()) {
            writeNode(
                files,
                host,
                layout.controllers().contains(host) ? admin : List.of(),
                layout.controllersAmong(layout.controllers()));
          }
          files.add(ClusterLayout.FILE, layout.text());
        });
    return names;
  }

  /**
   * @param hosts nodes of the layout that have no directory yet
   */
  List<String> add(List<String> hosts) {
    for (String name : directories(hosts)) {
      if (Files.exists(directory.resolve(name))) {
        throw CommandException.usage(
            directory.resolve(name) + " exists, and init overwrites no node's directory");
      }
    }
    readAuthority();
    siblings = SiblingEdits.readAll(directory, layout);
    // The layout comes first, so that a failure cannot leave two directories with one node id.
    List<String> names = new ArrayList<>(List.of(ClusterLayout.FILE));
    names.addAll(directories(hosts));
    Map<String, String> edited = settingsThatList(layout.controllersAmong(hosts));
    names.addAll(edited.keySet());
    NewFiles.write(
        directory,
        names,
        files -> {
          files.add(ClusterLayout.FILE, layout.text());
          for (String host : hosts) {
            writeNode(files, host, List.of(), quorumWith(hosts));
            if (!siblings.isEmpty()) {
              Path file = files.staged(fileOf(host, SERVER));
              Files.writeString(file, siblings.getFirst().applyTo(Files.readString(file)));
              // The edits may include a password.
              OperatingSystem.copyPermissions(siblings.getFirst().file(), file);
            }
          }
          for (Map.Entry<String, String> file : edited.entrySet()) {
            OperatingSystem.copyPermissions(
                directory.resolve(file.getKey()), files.add(file.getKey(), file.getValue()));
          }
        });
    return names;
  }

  /** What the operator has to know about the settings of the nodes that were just added. */
  List<String> notesOnAdded() {
    return SiblingEdits.notes(siblings);
  }

  /**
   * The new text of each settings file here that lacks one of these controllers. A node that lists
   * only removed controllers could not find the quorum.
   */
  private Map<String, String> settingsThatList(String addresses) {
    Map<String, String> edited = new TreeMap<>();
    for (String host : addresses.isEmpty() ? List.<String>of() : layout.hosts()) {
      Path file = directory.resolve(fileOf(host, SERVER));
      String text = settingsOf(host);
      Matcher line = CONTROLLERS.matcher(text);
      if (line.find()) {
        Set<String> all = new LinkedHashSet<>(ClusterSettings.items(line.group(1)));
        if (all.addAll(ClusterSettings.items(addresses))) {
          StoppedBroker.requireOwner(file.getParent());
          edited.put(
              fileOf(host, SERVER),
              text.substring(0, line.start(1))
                  + String.join(",", all)
                  + text.substring(line.end()));
        }
      }
    }
    return edited;
  }

  /** Empty if the file is not here. The command asks the operator to edit those. */
  private String settingsOf(String host) {
    Path file = directory.resolve(fileOf(host, SERVER));
    try {
      return Files.isSymbolicLink(file) ? "" : Files.readString(file);
    } catch (IOException absentOrUnreadable) {
      return "";
    }
  }

  /**
   * The layout also has the removed controllers, so the other nodes' files count if there are any.
   */
  private String quorumWith(List<String> added) {
    Set<String> listed = new LinkedHashSet<>();
    for (String host : layout.hosts()) {
      Matcher line = CONTROLLERS.matcher(settingsOf(host));
      if (line.find()) {
        listed.addAll(ClusterSettings.items(line.group(1)));
      }
    }
    listed.addAll(
        ClusterSettings.items(
            layout.controllersAmong(listed.isEmpty() ? layout.controllers() : added)));
    return String.join(",", listed);
  }

  /** The hosts without a directory here. A removed node must not get a new key. */
  List<String> absentHosts() {
    return layout.hosts().stream()
        .filter(host -> !Files.isDirectory(directory.resolve(directoryOf(host))))
        .toList();
  }

  List<String> renew() {
    readAuthority();
    List<String> hosts = new ArrayList<>(layout.hosts());
    hosts.removeAll(absentHosts());
    if (hosts.isEmpty()) {
      throw CommandException.usage(
          "no node's directory is beside %s; create an empty one for each node that needs a key"
              .formatted(directory.resolve(ClusterLayout.FILE)));
    }
    directories(hosts).forEach(name -> StoppedBroker.requireOwner(directory.resolve(name)));
    List<String> names = hosts.stream().map(host -> fileOf(host, NODE_KEY)).toList();
    NewFiles.write(
        directory,
        names,
        files -> {
          for (String host : hosts) {
            writeKey(files, host);
          }
        });
    return names;
  }

  /** When the certificates that were just written end; null without security. */
  Instant expiry() {
    return expiry;
  }

  /** Whether they end early, because the authority's certificate does. */
  boolean isCutShort() {
    return expiry != null && expiry.equals(authority.expiry());
  }

  /**
   * @param firstUser empty unless this node may be the first active controller of a new cluster
   */
  private void writeNode(
      NewFiles files, String host, List<UserScramCredentialRecord> firstUser, String quorum)
      throws IOException, GeneralSecurityException {
    files.add(
        fileOf(host, SERVER),
        layout.server(host, layout.installed(directory, host), !firstUser.isEmpty(), quorum));
    if (layout.isSecure()) {
      writeKey(files, host);
      files.add(fileOf(host, AUTHORITY), authority.certificatePem());
    }
    if (!firstUser.isEmpty()) {
      Path data = files.staged(fileOf(host, DATA));
      StoppedBroker.createPrivate(data);
      OperatingSystem.makePrivate(
          new BootstrapFile(new NioDisk(), data).addUsers(firstUser, clock));
    }
  }

  /** One file holds the key and its certificate, so that a node never sees half a renewal. */
  private void writeKey(NewFiles files, String host) throws IOException, GeneralSecurityException {
    CertifiedKey key =
        authority.issue(ClusterLayout.NODE_SUBJECT, List.of(host), clock.instant(), validity);
    files.addSecret(fileOf(host, NODE_KEY), key.pem());
    expiry = key.expiry();
  }

  private void readAuthority() {
    if (!layout.isSecure()) {
      return;
    }
    Path file = directory.resolve(AUTHORITY_KEY);
    try (InputStream in = Files.newInputStream(file)) {
      authority = CertifiedKey.fromPem(new String(in.readNBytes(MAX_KEY_BYTES), US_ASCII));
    } catch (NoSuchFileException e) {
      throw CommandException.unreachable(
          file + " does not exist; put the authority's key back to sign certificates");
    } catch (IOException e) {
      throw CommandException.unreachable(file + " cannot be read: " + e);
    } catch (GeneralSecurityException e) {
      throw CommandException.usage(file + " is invalid: " + e.getMessage());
    }
  }

  private static List<String> directories(List<String> hosts) {
    return hosts.stream().map(ClusterLayout::directoryOf).toList();
  }

  private static String fileOf(String host, String name) {
    return directoryOf(host) + "/" + name;
  }
}
