package io.tidelog.it;

import io.tidelog.testkit.ChildJvm;
import io.tidelog.testkit.Sample;
import io.tidelog.testkit.TestDurability;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The real program as a child process, on loopback. Its log goes to this process's standard error.
 */
public final class BrokerProcess implements AutoCloseable {
  private static final Pattern ADDRESS = Pattern.compile("127\\.0\\.0\\.1:(\\d+)");
  private static final int STOP_SECONDS = 30;

  private final Process process;
  private final int port;

  private BrokerProcess(Process process, int port) {
    this.process = process;
    this.port = port;
  }

  /** What a broker is started with. */
  public record Options(Path data, int port, List<String> jvm, List<String> settings) {
    public static Options of(Path data) {
      return new Options(data, 0, List.of("-Xmx256m"), List.of());
    }

    public Options onPort(int wanted) {
      return new Options(data, wanted, jvm, settings);
    }

    public Options withJvm(String... arguments) {
      return new Options(data, port, List.of(arguments), settings);
    }

    public Options with(String... keyValues) {
      return new Options(data, port, jvm, List.of(keyValues));
    }
  }

  /** Starts a broker and waits until it says that it is ready. */
  public static BrokerProcess start(Options options) throws IOException {
    return startUnder(List.of(), System.getProperty("java.class.path"), options);
  }

  /**
   * The same through a command that ends by executing its arguments, such as one that sets a limit.
   */
  public static BrokerProcess startUnder(List<String> wrapper, String classPath, Options options)
      throws IOException {
    return run(wrapper, classPath, options, "serve", "--listen", "127.0.0.1:" + options.port());
  }

  /** Runs {@code tidelog cluster up}. The first node has the port of the options. */
  public static BrokerProcess startCluster(int nodes, Options options) throws IOException {
    String[] up = {"cluster", "up", "--nodes", "" + nodes, "--port", "" + options.port()};
    return run(List.of(), System.getProperty("java.class.path"), options, up);
  }

  private static BrokerProcess run(
      List<String> wrapper, String classPath, Options options, String... arguments)
      throws IOException {
    List<String> command = new ArrayList<>(wrapper);
    command.add(ChildJvm.java().toString());
    command.addAll(options.jvm());
    command.addAll(Sample.isLongRun() ? List.of("-XX:+UseSerialGC") : ChildJvm.QUICK_STARTUP);
    command.addAll(ChildJvm.classPathOptions(classPath));
    command.add("io.tidelog.cli.Tidelog");
    command.addAll(List.of(arguments));
    command.addAll(List.of("--data", options.data().toString()));
    Map<String, String> settings = new HashMap<>();
    for (String setting : options.settings()) {
      String[] nameAndValue = setting.split("=", 2);
      settings.put(nameAndValue[0], nameAndValue[1]);
    }
    TestDurability.applyTo(settings)
        .forEach((name, value) -> command.addAll(List.of("--set", name + "=" + value)));
    Process process = ChildJvm.startLogged(command);
    BufferedReader output =
        new BufferedReader(new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8));
    String line = output.readLine();
    Matcher matcher = ADDRESS.matcher(line == null ? "" : line);
    if (!matcher.find()) {
      process.destroyForcibly();
      throw new IOException("the broker did not say that it is ready but: " + line);
    }
    return new BrokerProcess(process, Integer.parseInt(matcher.group(1)));
  }

  public int port() {
    return port;
  }

  public String bootstrap() {
    return "127.0.0.1:" + port;
  }

  public long pid() {
    return process.pid();
  }

  /** SIGKILL. */
  public void kill() throws InterruptedException {
    process.destroyForcibly();
    process.waitFor();
  }

  /** SIGTERM; answers the exit code. */
  public int stop() throws InterruptedException {
    return stop(STOP_SECONDS);
  }

  /** The same for a shutdown that may take this long. */
  public int stop(int seconds) throws InterruptedException {
    process.toHandle().destroy();
    if (!process.waitFor(seconds, TimeUnit.SECONDS)) {
      process.destroyForcibly();
      throw new IllegalStateException(
          "the broker did not stop within " + seconds + " s of SIGTERM");
    }
    return process.exitValue();
  }

  @Override
  public void close() {
    process.destroyForcibly();
  }
}
