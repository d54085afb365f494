package io.tidelog.cli.schemas;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.cli.CommandRun;
import io.tidelog.cli.RunningCommand;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.registry.RegistryServer;
import io.tidelog.registry.node.PooledSchemas;
import io.tidelog.registry.store.ClientLog;
import io.tidelog.registry.store.Level;
import io.tidelog.registry.store.SchemaLog;
import io.tidelog.registry.store.SchemaStore;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands, on a registry that is a client of a broker, as {@code schemas serve} runs it. */
class SchemasCommandTest {
  @TempDir Path directory;
  private String url;

  private CommandRun run(String command) {
    return CommandRun.of(("schemas " + command + " --registry " + url).split(" "));
  }

  private static SchemaLog.Entry entry(String key, String value) {
    return new SchemaLog.Entry(
        -1,
        -1,
        key.replace('\'', '"').getBytes(StandardCharsets.UTF_8),
        value.replace('\'', '"').getBytes(StandardCharsets.UTF_8),
        "another");
  }

  private Path file(String name, String text) throws IOException {
    return Files.writeString(directory.resolve(name), "syntax = \"proto3\"; " + text);
  }

  @Test
  void schemas_are_registered_checked_listed_deleted_and_inspected() throws IOException {
    try (Broker broker = Broker.start(BrokerSettings.embedded(directory.resolve("data")));
        ClientLog log =
            new ClientLog(Map.of("bootstrap.servers", "127.0.0.1:" + broker.port()), "_schemas");
        RegistryServer server =
            RegistryServer.start(
                new SchemaStore(log, PooledSchemas.alone(), Level.BACKWARD, System::nanoTime),
                new InetSocketAddress("127.0.0.1", 0),
                InstantSource.system())) {
      url = server.url();
      String[] inspect = {"schemas", "inspect", "-b", "127.0.0.1:" + broker.port()};
      assertThat(CommandRun.of(inspect).err()).contains("does not exist");
      assertThat(log.end()).isEmpty();

      String order = "import \"a/money.proto\"; message Order { %s total = 1; }";
      String good =
          "orders-value "
              + file("good.proto", order.formatted("Money"))
              + " --reference a/money.proto=a/money";
      String bad =
          "orders-value "
              + file("bad.proto", order.formatted("int32"))
              + " --reference a/money.proto=a/money:1";

      assertThat(run("check " + good).err()).contains("no schema reference found");
      run("register a/money " + file("money.proto", "message Money {}"));
      assertThat(run("check " + good).exitCode()).isZero();
      assertThat(run("register " + good).out())
          .contains("subject=orders-value version=1 id=2 format=PROTOBUF");
      CommandRun check = run("check " + bad);
      assertThat(check.exitCode()).isEqualTo(ExitCode.FAILED);
      assertThat(check.out()).contains("total");
      assertThat(run("list").lines()).hasSize(2);
      assertThat(run("get --id 2").out()).contains("total = 1;");
      assertThat(run("get orders-value --json").out()).contains("a/money.proto=a/money:1");
      assertThat(run("delete orders-value").out()).contains("version=1 status=planned");
      assertThat(run("delete orders-value --execute").exitCode()).isZero();
      assertThat(run("list orders-value").err()).contains("not found");
      assertThat(run("take-over --execute").exitCode()).isZero();

      run("register n " + file("one.proto", "message N { int32 count = 1; }"));
      CommandRun repeated =
          run("check n " + file("many.proto", "message N { repeated int32 count = 1; }"));
      assertThat(repeated.exitCode()).isZero();
      assertThat(repeated.err()).contains("warning: ", "count");

      assertThat(CommandRun.of(inspect).exitCode()).isZero();
      log.beginWrite()
          .append(
              List.of(
                  entry("{'keytype':'CONFIG','subject':'n'}", "{'compatibilityGroup':'major'}"),
                  entry(
                      "{'keytype':'SCHEMA','subject':'x','version':1}", "{'id':9,'schema':'{'}")));
      var end = log.end();
      CommandRun found = CommandRun.of(inspect);
      assertThat(found.exitCode()).isEqualTo(ExitCode.FAILED);
      assertThat(found.out()).contains("subject=n feature=compatibilityGroup", "subject=x");
      assertThat(log.end()).isEqualTo(end);
    }
    assertThat(run("list").exitCode()).isEqualTo(ExitCode.UNREACHABLE);
  }

  @Test
  void after_a_repair_of_the_last_batch_the_registry_serves_the_rest_and_gives_no_id_again()
      throws Exception {
    Path data = directory.resolve("data");
    url = "127.0.0.1:" + Ports.free();
    String[] serve = {
      "serve", "--registry", url, "--listen", "127.0.0.1:0", "--data", data.toString()
    };
    try (RunningCommand node = RunningCommand.start(serve)) {
      node.nextLine();
      run("register a " + file("a.proto", "message Kept {}"));
      run("register b " + file("b.proto", "message Lost {}"));
      node.stop();
      assertThat(node.exitCode()).isZero();
    }
    Path segment = data.resolve("_schemas-0/00000000000000000000.log");
    Files.writeString(
        segment,
        Files.readString(segment, StandardCharsets.ISO_8859_1).replace("Lost", "lost"),
        StandardCharsets.ISO_8859_1);
    CommandRun.of("repair", data.toString(), "--apply");

    try (RunningCommand node = RunningCommand.start(serve)) {
      node.nextLine();
      assertThat(run("list").lines()).singleElement().asString().contains("subject=a");
      assertThat(run("register c " + file("c.proto", "message New {}")).out()).contains("id=10004");
    }
  }
}
