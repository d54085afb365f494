package io.tidelog.simulation;

import io.tidelog.metrics.RemoteProbe;
import io.tidelog.replica.Partition;
import io.tidelog.replica.RemoteTier;
import io.tidelog.storage.tier.LogTier;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.concurrent.CompletableFuture;

/** Mistakes in tiered storage. The simulation must fail with each of them. */
enum TierFlaw implements Flaw {
  CONFIRMS_A_FAILED_UPLOAD,
  CONFIRMS_A_FAILED_DELETION,
  FORGETS_ABORTS,

  /** A take-over only changes the owner. {@link TierRollback} finds it. */
  TAKES_OVER_IN_THE_OLD_EPOCH,

  DELETES_BEFORE_THE_UPLOAD {
    @Override
    public void afterEvent(Simulation sim, Machine machine) {
      for (Partition partition : machine.replicas()) {
        LogView view = partition.offsets();
        try {
          if (partition.settings().isTiered() && machine.isServing() && !partition.isClosed()) {
            LogTier.of(partition.log()).deleteLocalBelow(view.stable(), view);
          }
        } catch (IOException triedAgainAfterTheNextEvent) {
          return;
        }
      }
    }
  },

  /** As in Kafka, a leader that lacks records assigns their offsets again. */
  IGNORES_THE_REMOTE_LOG {
    @Override
    public void afterEvent(Simulation sim, Machine machine) {
      Object real = machine.components.node().features().find(RemoteProbe.class).orElseThrow();
      machine
          .components
          .node()
          .cache()
          .remote()
          .start(
              (RemoteTier)
                  Proxy.newProxyInstance(
                      RemoteTier.class.getClassLoader(),
                      new Class<?>[] {RemoteTier.class},
                      (proxy, method, arguments) ->
                          method.getName().equals("settle")
                              ? CompletableFuture.completedFuture(null)
                              : method.invoke(real, arguments)));
    }
  }
}
