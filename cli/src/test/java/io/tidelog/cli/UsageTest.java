package io.tidelog.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.cli.terminal.ExitCode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UsageTest {

  @Test
  void help_prints_the_help_of_a_nested_command() {
    assertThat(CommandRun.of("help", "groups", "reset").out())
        .startsWith("Usage: tidelog groups reset")
        .isEqualTo(CommandRun.of("groups", "reset", "--help").out());
    assertThat(CommandRun.of("help").out()).isEqualTo(CommandRun.of("--help").out());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          help groups rest                          | expected one of list, describe, reset, delete
          groups reset g                            | expected either --to or --shift-by
          groups reset g --to noon                  | --to "noon" is invalid, expected beginning
          groups reset g --to 99999999999999999999  | is invalid, expected beginning
          groups reset g --to end --topic t:x       | expected orders or orders:0,2
          topics alter t                            | expected --partitions, --config or --unset
          topics delete-records t                   | Run `tidelog help topics delete-records`
          configs describe --topic t --group g      | expected exactly one of --topic
          transactions abort --topic t              | expected either --transactional-id, or
          consume t --tail -1                       | expected 0 to 1000000
          consume t --tail 1 --group g              | --tail cannot be used with
          produce t --json --key-separator :        | cannot be used with --format json
          consume t --from -1h --to -2h             | is before --from
          consume t --to beginning                  | --to must be end, an offset or a time
          consume t --template %s                   | has no placeholder
          consume t --template {ofset}              | did you mean offset?
          consume t --template {key} --json         | --template cannot be used with
          consume t --filter value.a=               | --filter is invalid
          consume t --idle-timeout 5                | expected a duration such as
          consume t --ack reject                    | --ack needs --share-group
          consume t --share-group g --ack renew     | expected accept, release or reject
          consume t --share-group g -e              | use --count or --idle-timeout
          consume t --share-group g --filter key=a  | without printing them
          consume t --message M                     | --message needs --schema
          consume t --max-messages 1                | Did you mean: --count?
          consume t --form 1                        | Did you mean: --format?
          consume --topic t                         | tidelog consume TOPIC, without --topic
          topics list --brokers a:1                 | Did you mean: --bootstrap-server?
          produce t --encoding klingon              | expected one such as windows-1252
          produce t --registry http://127.0.0.1:1   | --registry needs --encode
          produce t --key-encode                    | a schema for keys needs
          produce t --subject s --schema-id 1       | cannot be used with --schema or --schema-id
          health --bootstrap-server 127.0.0.1       | expected HOST:PORT
          health required password=sesame           | password=[hidden]
          """)
  void wrong_arguments_get_the_accepted_form(String command, String message) {
    CommandRun run = CommandRun.of(command.split(" "));

    assertThat(run.err()).contains(message).doesNotContain("sesame");
    assertThat(run.exitCode()).isEqualTo(ExitCode.USAGE);
  }
}
