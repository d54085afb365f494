package io.tidelog.coordinator.txn;

import io.tidelog.config.BrokerConfigDef;
import io.tidelog.config.ServerSettings;
import io.tidelog.config.Setting;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.coordinator.transaction.AddPartitionsToTxnConfig;
import org.apache.kafka.coordinator.transaction.TransactionLogConfig;
import org.apache.kafka.coordinator.transaction.TransactionStateManagerConfig;

/** The transaction section of {@link BrokerConfigDef}, validated by Kafka's config classes. */
public final class TransactionSettings {
  private static final int MAX_THREADS = 16;

  private final TransactionStateManagerConfig states;
  private final TransactionLogConfig log;
  private final AddPartitionsToTxnConfig joining;

  private final boolean syncsDecisions;

  private TransactionSettings(Map<String, String> set, boolean syncsDecisions) {
    this.syncsDecisions = syncsDecisions;
    states =
        new TransactionStateManagerConfig(
            new AbstractConfig(TransactionStateManagerConfig.CONFIG_DEF, set, false));
    log = new TransactionLogConfig(new AbstractConfig(TransactionLogConfig.CONFIG_DEF, set, false));
    joining =
        new AddPartitionsToTxnConfig(
            new AbstractConfig(AddPartitionsToTxnConfig.CONFIG_DEF, set, false));
  }

  /**
   * Picks the transaction settings from the settings given at startup.
   *
   * @throws IllegalArgumentException if a value is invalid
   */
  public static TransactionSettings of(Map<String, String> serverSettings) {
    Map<String, String> ours = new HashMap<>(serverSettings);
    ours.keySet().retainAll(BrokerConfigDef.namesIn(Setting.Section.TRANSACTIONS));
    try {
      return new TransactionSettings(ours, new ServerSettings(serverSettings).syncsDecisions());
    } catch (ConfigException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }

  /** How long a produce retries before it reports that the previous transaction has not ended. */
  public int joinPatienceMs() {
    return joining.addPartitionsToTxnRetryBackoffMaxMs();
  }

  /** The time between those retries. */
  public int joinBackoffMs() {
    return joining.addPartitionsToTxnRetryBackoffMs();
  }

  /** Whether producers that add partitions themselves are checked to have done so. */
  static boolean verifiesPartitions(ServerSettings current) {
    return current.flag("transaction.partition.verification.enable");
  }

  /** Whether a transaction is on the coordinator's disk before any partition has its records. */
  boolean recordsAllTransactions(ServerSettings current) {
    return syncsDecisions && verifiesPartitions(current);
  }

  /** The threads that run the shards. Kafka uses its request handlers, and so has no setting. */
  int threads() {
    return Math.max(1, Math.min(MAX_THREADS, Runtime.getRuntime().availableProcessors() / 2));
  }

  int loadBufferBytes() {
    return log.transactionLoadBufferSize();
  }

  int maxTimeoutMs() {
    return states.transactionMaxTimeoutMs();
  }

  int idExpirationMs() {
    return states.transactionalIdExpirationMs();
  }

  int timeoutCheckMs() {
    return states.transactionAbortTimedOutTransactionCleanupIntervalMs();
  }

  int expiryCheckMs() {
    return states.transactionRemoveExpiredTransactionalIdCleanupIntervalMs();
  }
}
