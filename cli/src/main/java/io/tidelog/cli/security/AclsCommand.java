package io.tidelog.cli.security;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.ExecuteOption;
import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.storage.text.Suggestion;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.errors.ApiException;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code tidelog acls}. */
@Command(
    name = "acls",
    synopsisSubcommandLabel = "COMMAND",
    description = {"List, add or remove ACLs.", ""},
    footer = {"", "Example:", "  tidelog acls add --user alice --producer --topic orders"})
public final class AclsCommand {
  /** A broker with the most ACLs still accepts so many filters. */
  private static final int FILTERS_PER_REQUEST = 500;

  private static final Comparator<AclBinding> ORDER =
      Comparator.comparing((AclBinding acl) -> acl.entry().principal())
          .thenComparing(acl -> acl.pattern().resourceType())
          .thenComparing(acl -> acl.pattern().name())
          .thenComparing(acl -> acl.entry().operation())
          .thenComparing(AclBinding::toString);

  private AclsCommand() {}

  /** The command with its subcommands. */
  public static CommandLine commandLine(Streams streams) {
    return new CommandLine(new AclsCommand())
        .addSubcommand(new ListAcls(streams))
        .addSubcommand(new Add(streams))
        .addSubcommand(new Remove(streams));
  }

  private static List<AclBinding> find(BrokerAdmin admin, Predicate<AclBinding> filter) {
    return admin
        .await(
            "ACLs could not be listed", admin.admin().describeAcls(AclBindingFilter.ANY).values())
        .stream()
        .filter(filter)
        .sorted(ORDER)
        .toList();
  }

  private static Row row(AclBinding acl) {
    return Row.of("acl")
        .with("principal", acl.entry().principal())
        .with("permission", acl.entry().permissionType().name())
        .with("operation", acl.entry().operation().name())
        .with("resource", acl.pattern().resourceType().name())
        .with("pattern", acl.pattern().patternType().name())
        .with("name", acl.pattern().name())
        .with("host", acl.entry().host());
  }

  @Command(
      name = "list",
      description = {
        "Print ACLs.",
        "",
        "With options, it prints the ACLs that affect that user or resource, also through a"
            + " wildcard or a prefix.",
        ""
      },
      footer = {"", "Example:", "  tidelog acls list --topic orders"})
  static final class ListAcls implements Callable<Integer> {
    private final Streams streams;
    @Mixin private AclOptions acls;
    @Mixin private OutputOptions format;
    @Mixin private BrokerOptions broker;

    ListAcls(Streams streams) {
      this.streams = streams;
    }

    @Override
    public Integer call() {
      acls.validate();
      try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
        List<Row> rows = find(admin, acls::isAffectedBy).stream().map(AclsCommand::row).toList();
        Output out = format.open(streams);
        out.table(rows);
        out.noteIfEmpty(rows, "No ACL matches.");
      }
      return ExitCode.OK;
    }
  }

  @Command(
      name = "add",
      description = {"Add ACLs, and print them.", ""},
      footer = {
        "",
        "Examples:",
        "  tidelog acls add --user alice --producer --topic orders",
        "  tidelog acls add --user bob --consumer --topic orders --group billing",
        "  tidelog acls add --user bob --deny --operation read --prefix --topic payroll."
      })
  static final class Add implements Callable<Integer> {
    private final Streams streams;
    @Mixin private AclOptions acls;
    @Mixin private OutputOptions format;
    @Mixin private BrokerOptions broker;

    Add(Streams streams) {
      this.streams = streams;
    }

    @Override
    public Integer call() {
      List<AclBinding> bindings = acls.bindings();
      Output out = format.open(streams);
      try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
        admin.await("the ACLs could not be added", admin.admin().createAcls(bindings).all());
        out.table(bindings.stream().sorted(ORDER).map(AclsCommand::row).toList());
        admin
            .awaitUnless(
                ApiException.class,
                "the users could not be listed",
                admin.admin().describeUserScramCredentials().users())
            .ifPresent(users -> noteUnknown(bindings, users, out));
      }
      return ExitCode.OK;
    }

    /** No error, because a broker cannot list the users of certificates, PLAIN or OAuth. */
    private static void noteUnknown(List<AclBinding> bindings, List<String> users, Output out) {
      bindings.stream()
          .map(acl -> acl.entry().principal())
          .distinct()
          .filter(principal -> principal.matches("User:(?!\\*$|ANONYMOUS$)[^=]*"))
          .map(principal -> principal.substring("User:".length()))
          .filter(name -> !users.contains(name))
          .forEach(name ->
              out.note(
                  "The user %s does not exist, unless it logs in without SCRAM%s"
                      .formatted(
                          name,
                          Suggestion.closest(name, users)
                              .map(meant -> ". Did you mean " + meant + "?")
                              .orElse(". `tidelog users add` creates it."))));
    }
  }

  @Command(
      name = "remove",
      description = {
        "Remove ACLs.",
        "",
        "The options of an `acls add` remove what it added. An option that is left out matches any"
            + " value, but an ACL that denies is removed only with --deny.",
        ""
      },
      footer = {
        "",
        "Examples:",
        "  tidelog acls remove --user alice",
        "  tidelog acls remove --user alice --producer --topic orders --execute"
      })
  static final class Remove implements Callable<Integer> {
    private final Streams streams;
    @Mixin private AclOptions acls;
    @Mixin private ExecuteOption execute;
    @Mixin private OutputOptions format;
    @Mixin private BrokerOptions broker;

    Remove(Streams streams) {
      this.streams = streams;
    }

    @Override
    public Integer call() {
      acls.validate();
      if (!acls.namesPrincipalOrResource()) {
        throw CommandException.usage("expected --user, --principal or a resource such as --topic");
      }
      List<AclBinding> found;
      try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
        found = find(admin, acls::names);
        if (found.isEmpty()) {
          throw CommandException.failed("no ACL matches; see `tidelog acls list`");
        }
        if (execute.isSet()) {
          // Exact filters, so that nothing is removed that is not printed.
          List<AclBindingFilter> filters = found.stream().map(AclBinding::toFilter).toList();
          for (int from = 0; from < filters.size(); from += FILTERS_PER_REQUEST) {
            int to = Math.min(filters.size(), from + FILTERS_PER_REQUEST);
            admin.await(
                "the ACLs could not be removed",
                admin.admin().deleteAcls(filters.subList(from, to)).all());
          }
        }
      }
      Output out = format.open(streams);
      out.table(found.stream().map(acl -> row(acl).with("status", execute.status())).toList());
      execute.noteDryRun(out, "remove these ACLs");
      return ExitCode.OK;
    }
  }
}
