package io.tidelog.cli.security;

import static io.tidelog.cli.security.InitFiles.CERTIFICATE;
import static io.tidelog.cli.security.InitFiles.CLIENT;
import static io.tidelog.cli.security.InitFiles.DATA;
import static io.tidelog.cli.security.InitFiles.KEYSTORE;
import static io.tidelog.cli.security.InitFiles.SERVER;

import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.text.Escape;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidelog init}. */
@Command(
    name = "init",
    description = {
      "Write the settings for a new broker.",
      "",
      "With --secure it also creates a self-signed certificate, an admin user with a random"
          + " password, and a client properties file for that user. It overwrites nothing.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  tidelog init",
      "  tidelog init --secure --host broker.example.com /etc/tidelog"
    })
public final class InitCommand implements Callable<Integer> {
  private static final int SECRET_BYTES = 24;
  private static final int MAX_PORT = 65_535;
  private static final String LABEL = "[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?";
  private static final String HOST =
      LABEL + "(\\." + LABEL + "){0,20}|[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:.]+";
  private static final List<String> LOOPBACK = List.of("localhost", "127.0.0.1", "::1");

  private final InstantSource clock;
  private final Streams streams;

  @Parameters(
      arity = "0..1",
      paramLabel = "DIR",
      description = "Where to write (default: the current directory). It is created if needed.")
  private Path directory = Path.of("");

  @Option(names = "--secure", description = "Use TLS, SCRAM logins and ACLs.")
  private boolean secure;

  @Option(
      names = "--host",
      paramLabel = "NAME",
      split = ",",
      description =
          "A name or address by which clients reach the broker (default: 127.0.0.1, this machine"
              + " only). The first is advertised; all are in the certificate. Repeatable.")
  private List<String> hosts = new ArrayList<>();

  @Option(names = "--port", paramLabel = "PORT", description = "The port (default: 9092).")
  private int port = 9092;

  @Option(
      names = "--admin",
      paramLabel = "NAME",
      description = "The name of the super user (default: admin).")
  private String admin = "admin";

  @Mixin private OutputOptions format;

  public InitCommand(InstantSource clock, Streams streams) {
    this.clock = clock;
    this.streams = streams;
  }

  @Override
  public Integer call() {
    validate();
    String host = hosts.isEmpty() ? "127.0.0.1" : hosts.get(0);
    InitFiles files =
        new InitFiles(directory.toAbsolutePath(), host, port, LOOPBACK.containsAll(hosts));
    // The settings come last: once they exist, everything that they refer to does.
    List<String> names =
        secure ? List.of(KEYSTORE, CERTIFICATE, CLIENT, DATA, SERVER) : List.of(SERVER);
    for (String name : names) {
      if (Files.exists(directory.resolve(name), LinkOption.NOFOLLOW_LINKS)) {
        throw CommandException.usage(
            directory.resolve(name)
                + " exists, and init overwrites nothing; use another directory");
      }
    }
    try {
      write(files, names);
    } catch (AccessDeniedException e) {
      throw CommandException.unreachable(
          files.directory() + " cannot be written: permission denied");
    } catch (FileAlreadyExistsException e) {
      throw CommandException.usage(e.getFile() + " is in the way; use another directory");
    } catch (IOException e) {
      throw CommandException.failed(files.directory() + " was not set up: " + e.getMessage());
    }
    report(files, names);
    return ExitCode.OK;
  }

  private void validate() {
    for (String host : hosts) {
      if (!host.matches(HOST) || host.equals("0.0.0.0")) {
        throw CommandException.usage(
            "--host is \"%s\", expected a host name or an IP address that clients can connect to, without a port"
                .formatted(Escape.of(host)));
      }
    }
    if (port < 1 || port > MAX_PORT) {
      throw CommandException.usage("--port is " + port + ", expected 1 to " + MAX_PORT);
    }
    // The name goes into a JAAS line and into super.users, which have their own separators.
    if (!admin.matches("[\\w.@-]{1,255}")) {
      throw CommandException.usage(
          "--admin is \"" + Escape.of(admin) + "\", expected letters, digits and _.@-");
    }
    if (directory.toAbsolutePath().toString().contains(",")) {
      throw CommandException.usage(
          directory.toAbsolutePath() + " has a comma, which separates the entries of log.dirs");
    }
  }

  /**
   * Builds everything in a private directory, so no secret is ever readable and a failure leaves
   * nothing.
   */
  private void write(InitFiles files, List<String> names) throws IOException {
    Files.createDirectories(files.directory());
    Path staging = Files.createTempDirectory(files.directory(), ".tidelog-init");
    try {
      if (secure) {
        writeSecure(files, staging);
      } else {
        Files.writeString(staging.resolve(SERVER), files.plainServer());
      }
      for (String name : names) {
        sync(staging.resolve(name));
        Files.move(staging.resolve(name), files.directory().resolve(name));
      }
      sync(files.directory());
    } finally {
      try (Stream<Path> left = Files.walk(staging)) {
        for (Path path : left.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(path);
        }
      }
    }
  }

  private void writeSecure(InitFiles files, Path staging) throws IOException {
    String keystorePassword = secret();
    String adminPassword = secret();
    Set<String> names = new LinkedHashSet<>(hosts);
    names.addAll(LOOPBACK);
    String certificate =
        SelfSignedCertificate.create(staging.resolve(KEYSTORE), keystorePassword, names);
    Files.writeString(staging.resolve(CERTIFICATE), certificate);
    Files.writeString(staging.resolve(SERVER), files.secureServer(keystorePassword, admin));
    Files.writeString(staging.resolve(CLIENT), files.client(admin, adminPassword, certificate));
    StoppedBroker.of(null, staging.resolve(DATA).toString())
        .add(
            new NewUser(admin, NewUser.ALL_MECHANISMS, NewUser.MIN_ITERATIONS),
            adminPassword,
            clock);
    for (String name : List.of(KEYSTORE, SERVER, CLIENT, DATA)) {
      Files.setPosixFilePermissions(
          staging.resolve(name),
          PosixFilePermissions.fromString(name.equals(DATA) ? "rwx------" : "rw-------"));
    }
  }

  private static String secret() {
    byte[] bytes = new byte[SECRET_BYTES];
    new SecureRandom().nextBytes(bytes);
    return HexFormat.of().formatHex(bytes);
  }

  private static void sync(Path path) throws IOException {
    try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }

  private void report(InitFiles files, List<String> names) {
    List<String> written = names.stream().map(name -> directory.resolve(name).toString()).toList();
    String serve = "tidelog serve " + quoted(SERVER);
    String use =
        "tidelog topics list "
            + (secure
                ? "--command-config " + quoted(CLIENT)
                : "--bootstrap-server " + shellWord(files.address()));
    Output out = format.open(streams);
    out.result(
        Row.of("init").with("files", written).with("next", List.of(serve, use)),
        "Wrote " + String.join(", ", written));
    if (!out.isJson()) {
      streams.out().println("\nStart the broker, then connect from another terminal:");
      streams.out().println("  " + Escape.of(serve) + "\n  " + Escape.of(use));
    }
    if (!secure && !files.isLocal()) {
      out.note("Anyone who can reach this port can read and change everything. See --secure.");
    }
  }

  private String quoted(String name) {
    String path = directory.resolve(name).toString();
    return shellWord(path.matches("(?s)[-@].*") ? "./" + path : path);
  }

  private static String shellWord(String text) {
    return text.matches("[\\w./:-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
  }
}
