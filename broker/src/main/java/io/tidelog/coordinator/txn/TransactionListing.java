package io.tidelog.coordinator.txn;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.errors.InvalidRegularExpression;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.coordinator.transaction.TransactionMetadata;
import org.apache.kafka.coordinator.transaction.TransactionState;

/** The filters of a ListTransactions request. */
final class TransactionListing {
  private final Set<Long> producerIds;
  private final Set<TransactionState> states = new HashSet<>();
  private final List<String> unknownStates;
  private final boolean hasStates;
  private final long longerThanMs;
  private final Optional<Pattern> transactionalIds;
  private final long nowMs;

  /**
   * @throws InvalidRegularExpression if the pattern is invalid
   */
  TransactionListing(ListTransactionsRequestData request, long nowMs) {
    this.producerIds = new HashSet<>(request.producerIdFilters());
    this.hasStates = !request.stateFilters().isEmpty();
    this.unknownStates =
        request.stateFilters().stream()
            .distinct()
            .filter(name -> TransactionState.fromName(name).isEmpty())
            .toList();
    request.stateFilters().forEach(name -> TransactionState.fromName(name).ifPresent(states::add));
    this.longerThanMs = request.durationFilter();
    this.transactionalIds = pattern(request.transactionalIdPattern());
    this.nowMs = nowMs;
  }

  /** Uses RE2, as Kafka does, so that matching takes linear time. */
  private static Optional<Pattern> pattern(String regex) {
    if (regex == null || regex.isEmpty()) {
      return Optional.empty();
    }
    try {
      return Optional.of(Pattern.compile(regex));
    } catch (PatternSyntaxException e) {
      throw new InvalidRegularExpression(
          "The pattern \"%s\" is not a valid regular expression: %s"
              .formatted(regex, e.getMessage()));
    }
  }

  /** The state filters that name no state. */
  List<String> unknownStates() {
    return unknownStates;
  }

  boolean includes(TransactionMetadata state) {
    return (producerIds.isEmpty() || producerIds.contains(state.producerId()))
        && (!hasStates || states.contains(state.state()))
        && (longerThanMs < 0 || nowMs - state.txnStartTimestamp() > longerThanMs)
        && transactionalIds
            .map(pattern -> pattern.matcher(state.transactionalId()).matches())
            .orElse(true);
  }

  static ListTransactionsResponseData.TransactionState row(TransactionMetadata state) {
    return new ListTransactionsResponseData.TransactionState()
        .setTransactionalId(state.transactionalId())
        .setProducerId(state.producerId())
        .setTransactionState(state.state().stateName());
  }
}
