package io.tidelog.healing;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.healing.HealingRules.Consent;
import io.tidelog.healing.HealingRules.Role;
import io.tidelog.healing.HealingRules.Silence;
import io.tidelog.healing.HealingRules.Verdict;
import io.tidelog.storage.heal.SourceId;
import io.tidelog.storage.ids.OffsetRanges;
import io.tidelog.storage.loss.LossState.End;
import java.util.Arrays;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HealingRulesTest {
  private static Set<Silence> silent(String names) {
    return Arrays.stream(names.split(" ", -1))
        .filter(name -> !name.isEmpty())
        .map(Silence::valueOf)
        .collect(Collectors.toSet());
  }

  private static OffsetRanges ranges(String text) {
    return OffsetRanges.of(UnavailableConfigs.parseRanges(text.replace(' ', ',')));
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # end,     silent,           requested, unclean, leads
          KNOWN,     DOWN STARTING,    '',        false,   true
          KNOWN,     ERROR,            '',        false,   true
          KNOWN,     NO_RESPONSE,      '',        true,    false
          TAIL_LOST, '',               '',        false,   true
          TAIL_LOST, DOWN ERROR,       '',        false,   true
          TAIL_LOST, DOWN NO_RESPONSE, '',        false,   false
          TAIL_LOST, STARTING,         '',        false,   false
          TAIL_LOST, STARTING,         '',        true,    true
          TAIL_LOST, STARTING,         7-,        false,   true
          UNKNOWN,   '',               '',        false,   true
          UNKNOWN,   DOWN,             '',        false,   false
          UNKNOWN,   DOWN,             7-9,       false,   false
          UNKNOWN,   DOWN,             7-,        false,   true
          UNKNOWN,   DOWN,             '',        true,    true
          UNKNOWN,   ERROR,            '',        true,    false
          """)
  void only_damage_makes_an_elected_replica_wait_for_a_broker_that_is_down(
      End end, String silent, String requested, boolean unclean, boolean leads) {
    assertThat(HealingRules.mayLead(end, silent(silent), new Consent(ranges(requested), unclean)))
        .isEqualTo(leads);
  }

  /** Offsets 10 to 19 are lost. The rows of each role step through one wait. */
  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # role,   accepted, silent,        requested, unclean, serves, givesUp,     skips
          SOLE,     '',       STORED_COPY,   '',        true,    false,  '',          false
          SOLE,     '',       STORED_COPY,   0-,        false,   true,   '',          false
          SOLE,     '',       STORED_COPY,   0-11,      false,   false,  10-11,       false
          SOLE,     '',       '',            '',        true,    true,   '',          true
          LEADER,   10-11,    DOWN,          '',        false,   false,  '',          false
          LEADER,   10-11,    UNPROVEN,      '',        false,   false,  '',          false
          LEADER,   10-11,    '',            '',        false,   true,   10-11,       false
          LEADER,   10-11,    '',            15-30,     false,   true,   10-11 15-19, false
          LEADER,   '',       NO_RESPONSE,   '',        true,    false,  '',          false
          LEADER,   '',       STORED_COPY,   '',        true,    false,  '',          false
          LEADER,   '',       DOWN UNPROVEN, '',        true,    false,  10-19,       false
          FOLLOWER, '',       DOWN,          '',        true,    false,  '',          false
          FOLLOWER, '',       '',            '',        true,    true,   '',          false
          FOLLOWER, '',       DOWN,          10-19,     false,   false,  10-19,       false
          """)
  void offsets_are_given_up_only_with_consent_and_skipped_only_if_no_source_has_them(
      Role role,
      String accepted,
      String silent,
      String requested,
      boolean unclean,
      boolean serves,
      String givesUp,
      boolean skips) {
    Consent consent = new Consent(ranges(requested), unclean);
    assertThat(
            HealingRules.afterRound(
                role, ranges("10-19"), ranges(accepted), silent(silent), consent))
        .isEqualTo(new Verdict(serves, ranges(givesUp), skips));
  }

  @Test
  void the_sources_keep_their_released_numbers_in_a_report() {
    String value = "role=leader;offsets=20-29;silent=0,-2,-3";
    Healer.Unavailable parsed =
        UnavailableConfigs.parse(UnavailableConfigs.PREFIX + "orders-0", value);
    assertThat(parsed.silent())
        .containsExactly(new SourceId.Replica(0), SourceId.Copy.BACKUP, SourceId.Copy.REMOTE_STORE);
    assertThat(UnavailableConfigs.value(parsed)).isEqualTo(value);
  }
}
