package io.tidelog.cli.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.cli.CommandRun;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AclAndQuotaUsageTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "acls add --topic t --producer | expected --user or --principal",
        "acls add --user a --topic t | expected --operation, --producer or --consumer",
        "acls add --user a --topic t --consumer | --consumer needs --topic and --group",
        "acls add --principal alice --topic t --producer | such as User:alice",
        "acls add --user a --topic orders* --producer | use --prefix",
        "acls add --user a --group g --operation write | does not apply to a group",
        "acls add --user a --topic t --operation eat | expected one of all, read, write",
        "acls add --user a --topic t --producer --host db1 | expected an IP address",
        "acls add --user a --topic t --producer --deny | use --operation",
        "acls remove --operation read --execute | expected --user, --principal or a resource",
        "quotas set producer_byte_rate=1 | expected --user, --client-id",
        "quotas set --user a producer_byte_rate=1MB | without a unit",
        "quotas set --user a producer_byte_rate=0 | above 0",
        "quotas set --user a rate=1 | expected producer_byte_rate or",
        "quotas set --default-ip producer_byte_rate=1 | expected connection_creation_rate",
        "quotas set --user * producer_byte_rate=1 | --default-user",
        "quotas delete --user a --default-ip | cannot be combined",
      })
  void a_mistake_gets_the_accepted_form_before_any_connection(String line, String form)
      throws IOException {
    CommandRun run = CommandRun.of((line + " --bootstrap 127.0.0.1:" + Ports.free()).split(" "));

    assertThat(run.exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(run.err().lines()).singleElement().asString().contains(form);
  }
}
