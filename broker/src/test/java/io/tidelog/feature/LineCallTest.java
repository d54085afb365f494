package io.tidelog.feature;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.health.ReportConfigs;
import io.tidelog.security.acl.Permission;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeConfigsResponse;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class LineCallTest {
  private static final LineCall CALL = new LineCall("tidelog.x", "x", Permission.CLUSTER_ACTION);

  @ParameterizedTest
  @EnumSource(names = {"REQUEST_TIMED_OUT", "POLICY_VIOLATION", "COORDINATOR_NOT_AVAILABLE"})
  void a_broker_that_rejects_the_call_is_not_taken_for_one_that_lacks_it(Errors error) {
    assertThatThrownBy(() -> CALL.results(responseWith(error)))
        .isInstanceOf(error.exception().getClass())
        .hasMessage("the reason");
  }

  @ParameterizedTest
  @EnumSource(names = {"NONE", "CLUSTER_AUTHORIZATION_FAILED"})
  void a_broker_that_lacks_or_denies_the_call_has_no_results(Errors error) {
    assertThat(CALL.results(responseWith(error))).isEmpty();
  }

  private static DescribeConfigsResponse responseWith(Errors error) {
    var data = ReportConfigs.response(1, List.of());
    data.results().getFirst().setErrorCode(error.code()).setErrorMessage("the reason");
    return new DescribeConfigsResponse(data);
  }
}
