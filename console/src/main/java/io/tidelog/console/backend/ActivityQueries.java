package io.tidelog.console.backend;

import io.tidelog.activity.ClientRow;
import io.tidelog.inspect.InternalRecords;
import io.tidelog.lag.GroupAges;
import io.tidelog.lag.GroupFacts;
import io.tidelog.lag.GroupProblems;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import org.apache.kafka.common.message.DescribeConfigsResponseData;

/** The private calls about clients and groups. The caller leaves out what its user may not see. */
record ActivityQueries(Nodes nodes) {
  private static final int VERSION = 4;

  /** Of all brokers. One that is fenced or of an earlier version is missing. */
  List<ClientRow> clients(ClientRow.Query query) {
    SortedSet<Integer> brokers = new TreeSet<>(nodes.cache().image().cluster().brokers().keySet());
    brokers.add(nodes.self());
    List<ClientRow> rows = new ArrayList<>();
    Nodes.Round round = nodes.round(Nodes.READ_MS);
    for (int broker : brokers) {
      if (broker != nodes.self() && !Nodes.isAlive(nodes.cache(), broker)) {
        nodes.fail(broker, "is fenced");
        continue;
      }
      round.send(
          broker,
          ClientRow.CALL.request(broker, query),
          VERSION,
          DescribeConfigsResponseData.class,
          (id, response) ->
              ClientRow.CALL
                  .result(response)
                  .ifPresentOrElse(
                      result -> rows.addAll(result.clients()),
                      () -> nodes.fail(id, "does not list its clients")));
    }
    round.await();
    return ClientRow.merged(rows);
  }

  /** Of the brokers that are alive and know the call. */
  GroupProblems problems() {
    SortedSet<Integer> brokers = new TreeSet<>(nodes.cache().image().cluster().brokers().keySet());
    brokers.removeIf(broker -> !Nodes.isAlive(nodes.cache(), broker));
    brokers.add(nodes.self());
    List<GroupProblems> all = new ArrayList<>();
    Nodes.Round round = nodes.round(Nodes.READ_MS);
    for (int broker : brokers) {
      round.send(
          broker,
          GroupProblems.CALL.request(broker, new GroupProblems.Query()),
          VERSION,
          DescribeConfigsResponseData.class,
          (id, response) -> GroupProblems.CALL.result(response).ifPresent(all::add));
    }
    round.await();
    return GroupProblems.merged(all);
  }

  /** Of those that clients use, as far as their coordinators report them in one response. */
  List<GroupFacts> facts(List<String> groups) {
    List<GroupFacts> facts = new ArrayList<>();
    Nodes.Round round = nodes.round(Nodes.READ_MS);
    nodes
        .byLeader(groups, id -> nodes.statePartition(InternalRecords.OFFSETS, id))
        .forEach((coordinator, own) ->
            round.send(
                coordinator,
                GroupFacts.LIST_CALL.request(coordinator, new GroupAges.Query(own)),
                VERSION,
                DescribeConfigsResponseData.class,
                (id, response) ->
                    GroupFacts.LIST_CALL
                        .result(response)
                        .ifPresent(one -> facts.addAll(one.groups()))));
    round.await();
    return facts;
  }

  /** Empty if the coordinator is missing. */
  Optional<GroupFacts> facts(String group) {
    Optional<Integer> coordinator =
        nodes.leader(nodes.statePartition(InternalRecords.OFFSETS, group));
    Optional<GroupFacts> facts =
        coordinator
            .flatMap(id ->
                nodes.ask(
                    id,
                    GroupFacts.CALL.request(id, new GroupFacts.Query(group)),
                    VERSION,
                    DescribeConfigsResponseData.class,
                    Nodes.READ_MS))
            .flatMap(GroupFacts.CALL::result);
    if (facts.isEmpty()) {
      coordinator.ifPresent(id -> nodes.fail(id, "does not explain its groups"));
    }
    return facts;
  }
}
