package io.tidelog.simulation;

import io.tidelog.health.ClientSurvey;
import io.tidelog.health.Diagnosis;
import io.tidelog.health.Facts;
import io.tidelog.health.Finding;
import io.tidelog.health.ReportConfigs;
import io.tidelog.health.Survey;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;

/**
 * One run of {@code tidelog health} with one bootstrap address, on the product's own code. A survey
 * blocks its thread. So the run ends where it would wait, and later starts again with the responses
 * that it has.
 */
final class HealthRun implements ClientSurvey.Connections {
  private static final long TIMEOUT_MS = 700;

  private static final class MustWait extends RuntimeException {
    private static final long serialVersionUID = 1;

    MustWait() {
      super(null, null, false, false);
    }
  }

  private final Simulation sim;
  private final int bootstrap;
  private final Consumer<List<Finding>> then;

  /** The responses and the pauses, in the order in which the survey has asked for them. */
  private final List<CompletableFuture<AbstractResponse>> steps = new ArrayList<>();

  private int next;
  private int source;

  private HealthRun(Simulation sim, int bootstrap, Consumer<List<Finding>> then) {
    this.sim = sim;
    this.bootstrap = bootstrap;
    this.then = then;
  }

  /** Passes on the results, without those that only describe the simulated cluster's layout. */
  static void through(Simulation sim, Machine bootstrap, Consumer<List<Finding>> then) {
    new HealthRun(sim, bootstrap.id, then).attempt();
  }

  private void attempt() {
    next = 0;
    source = bootstrap;
    List<Finding> findings;
    try {
      findings =
          Diagnosis.of(new ClientSurvey(this, new Survey(this, TIMEOUT_MS, TIMEOUT_MS)).take());
    } catch (MustWait notYet) {
      CompletableFuture<?> unused =
          CompletableFuture.allOf(steps.toArray(CompletableFuture<?>[]::new))
              .whenComplete((done, failure) -> sim.events.after(0, this::attempt));
      return;
    } catch (CompletionException unreachable) {
      findings = List.of(Finding.of(Finding.Check.BROKERS, Finding.Status.FAILED, "unreachable"));
    }
    then.accept(findings.stream().filter(one -> !isLayout(one)).toList());
  }

  /** The simulated quorum has no voters that a survey could ask. */
  private static boolean isLayout(Finding finding) {
    return finding.check() == Finding.Check.REPLICAS
        || (finding.check() == Finding.Check.QUORUM && finding.kind() == null);
  }

  private CompletableFuture<AbstractResponse> step(
      Supplier<CompletableFuture<AbstractResponse>> begin) {
    if (next == steps.size()) {
      steps.add(begin.get());
    }
    return steps.get(next++);
  }

  @Override
  public void await(CompletableFuture<?> future, long ms) {
    if (!steps.stream().allMatch(CompletableFuture::isDone)) {
      throw new MustWait();
    }
    if (!future.isDone()) {
      await(step(() -> pause(ms)), ms);
    }
  }

  private CompletableFuture<AbstractResponse> pause(long ms) {
    CompletableFuture<AbstractResponse> over = new CompletableFuture<>();
    sim.events.after(ms, () -> over.complete(null));
    return over;
  }

  @Override
  public CompletableFuture<AbstractResponse> send(
      Facts.Broker to, AbstractRequest.Builder<?> request) {
    return send(to.id(), request);
  }

  private CompletableFuture<AbstractResponse> send(int to, AbstractRequest.Builder<?> request) {
    return step(() -> {
      AbstractRequest built = request.build();
      List<Network.Call> sent = new ArrayList<>();
      Runnable send =
          () ->
              sent.add(
                  sim.network.send(
                      null, Survey.CLIENT_ID, null, to, built.data(), built.version(), TIMEOUT_MS));
      if (built.data() instanceof DescribeConfigsRequestData configs
          && ReportConfigs.startsWith(configs, to, "tidelog.health.tracked")) {
        sim.events.asUsual(send); // The coordinator's turn also runs the clients' requests.
      } else {
        send.run();
      }
      return sent.get(0).response;
    });
  }

  @Override
  public CompletableFuture<AbstractResponse> sendToSource(AbstractRequest.Builder<?> request) {
    return send(source, request);
  }

  @Override
  public void changeSource(Facts.Broker to) {
    source = to.id();
  }

  @Override
  public CompletableFuture<AbstractResponse> sendToController(AbstractRequest.Builder<?> request) {
    return CompletableFuture.failedFuture(sim.network.disconnected);
  }
}
