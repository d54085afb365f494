package io.tidelog.testclient;

import io.tidelog.activity.ClientRow;
import io.tidelog.feature.JsonCall;
import io.tidelog.lag.GroupFacts;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.jspecify.annotations.NullMarked;

/** Asks the running brokers about their groups and clients, within one wait. */
@NullMarked
record BrokerQueries(RunningBrokers brokers, Wait deadline) {
  private static final int DESCRIBE_CONFIGS_VERSION = 4;

  record Report(LocalBroker coordinator, GroupFacts facts) {}

  /** Empty if no running broker coordinates the group. */
  Optional<Report> report(String group) throws NotYet, InterruptedException {
    for (LocalBroker broker : brokers.all()) {
      Optional<GroupFacts> facts =
          ask("Asking its coordinator", broker, GroupFacts.CALL, new GroupFacts.Query(group));
      if (facts.isPresent()) {
        return Optional.of(new Report(broker, facts.get()));
      }
    }
    return Optional.empty();
  }

  List<String> groups() throws NotYet, InterruptedException {
    List<String> ids = new ArrayList<>();
    for (LocalBroker broker : brokers.all()) {
      var sent = broker.send(new ListGroupsRequestData(), 0, ListGroupsResponseData.class);
      deadline.result("Listing the groups", sent).groups().forEach(one -> ids.add(one.groupId()));
    }
    return ids;
  }

  /** Without the test's own sends and waits. */
  List<ClientRow> clients() throws NotYet, InterruptedException {
    List<ClientRow> rows = new ArrayList<>();
    for (LocalBroker broker : brokers.all()) {
      ask("Listing the clients", broker, ClientRow.CALL, new ClientRow.Query(null))
          .ifPresent(result -> rows.addAll(result.clients()));
    }
    rows.removeIf(row -> row.caller().clientId().equals(LocalBroker.CLIENT_ID));
    return ClientRow.merged(rows);
  }

  private <Q, R> Optional<R> ask(String what, LocalBroker broker, JsonCall<Q, R> call, Q query)
      throws NotYet, InterruptedException {
    var request = call.request(broker.id(), query);
    var sent = broker.send(request, DESCRIBE_CONFIGS_VERSION, DescribeConfigsResponseData.class);
    return call.result(deadline.result(what, sent));
  }
}
