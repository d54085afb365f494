package io.tidelog.cluster.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.cluster.net.PortProbe.Port;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CutOffWatchTest {
  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "a voter has lost both others, 3, UNKNOWN UNKNOWN, true",
    "a voter has lost only the leader, 3, UNKNOWN OPEN, true",
    "two of three have stopped, 3, REFUSED REFUSED, false",
    "a host fails during a rolling restart, 3, REFUSED UNKNOWN, false",
    "the other processes hang, 3, OPEN OPEN, false",
    "one of two voters is left, 2, UNKNOWN, false",
    "a broker has lost the only controller, 1, UNKNOWN, true",
    "a broker has lost two controllers of three, 3, UNKNOWN UNKNOWN REFUSED, true",
    "two controllers of three have stopped, 3, UNKNOWN REFUSED REFUSED, false"
  })
  void a_quorum_may_work_only_if_a_port_is_silent_and_a_majority_may_be_up(
      String situation, int voters, String ports, boolean mayWork) {
    List<Port> others = Stream.of(ports.split(" ")).map(Port::valueOf).toList();

    assertThat(CutOffWatch.mayWorkWithoutThisNode(others, voters)).as(situation).isEqualTo(mayWork);
  }
}
