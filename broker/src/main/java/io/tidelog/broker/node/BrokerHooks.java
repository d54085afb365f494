package io.tidelog.broker.node;

import io.tidelog.coordinator.group.Groups;
import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.metrics.BrokerMetrics;
import io.tidelog.metrics.snapshot.BrokerMonitor;
import io.tidelog.net.Server;
import io.tidelog.protocol.Dispatcher;
import io.tidelog.quota.ConnectionQuotas;
import io.tidelog.replica.CombinedNode;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.StoreEvents;
import java.io.IOException;
import java.util.Optional;

/** Gives the program that hosts a broker access to its components during startup. */
public interface BrokerHooks {
  /** Changes nothing. */
  BrokerHooks NONE = new BrokerHooks() {};

  /** The components of one broker. */
  record Components(
      LogStore store,
      CombinedNode node,
      Transactions transactions,
      Groups groups,
      BrokerMetrics metrics) {

    /** Reads the broker's metrics and health. */
    public BrokerMonitor monitor() {
      return new BrokerMonitor(store, node, transactions, metrics);
    }
  }

  /**
   * Called when the logs and the metadata are open, and no client can connect yet. An exception
   * fails the startup.
   *
   * @return the dispatcher that the listeners use
   */
  default Dispatcher beforeListening(Components components, Dispatcher dispatcher) {
    return dispatcher;
  }

  /** Called before startup waits for anything, with the gate that the host's listeners share. */
  default void gateOpened(ConnectionQuotas connections) throws IOException {}

  /** Called while the startup of a node of a cluster waits for other nodes. */
  default void waiting(String reason) {}

  /** Polled during such a wait. If it returns true, startup fails. */
  default boolean isCancelled() {
    return false;
  }

  /**
   * Whether a test has paused the broker. It then sends no request to other nodes, except that it
   * still fetches the metadata log. Any thread may ask.
   */
  default boolean isPaused() {
    return false;
  }

  /** Whether a user's code runs in this process, where it might copy the data directories. */
  default boolean sharesProcess() {
    return true;
  }

  /** False for a host that passes requests to the dispatcher itself, as a simulation does. */
  default boolean opensSockets() {
    return true;
  }

  /** Creates the cluster's part of the node; empty for the one on the class path. */
  default Optional<ClusterMember.Provider> clusterProvider() {
    return Optional.empty();
  }

  /** Called for each listener that has started. */
  default void listening(Server server) {}

  /** Logs the events of a store, as a broker does by default. */
  static StoreEvents loggedEvents() {
    return new LoggedEvents();
  }
}
