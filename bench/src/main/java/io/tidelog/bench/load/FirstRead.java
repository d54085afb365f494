package io.tidelog.bench.load;

import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Sample;
import io.tidelog.bench.run.Load;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.run.Subject;
import io.tidelog.bench.server.RunningServer;
import io.tidelog.bench.server.Server;
import io.tidelog.bench.wire.EndOffsets;
import io.tidelog.bench.wire.Pipeline;
import io.tidelog.bench.wire.RawConnection;
import io.tidelog.bench.wire.Tally;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * What does it cost that Tidelog checks indexes and batches when it first relies on them? A start
 * after a clean stop on a large log until the first MiB is fetched; then all of the log, twice.
 */
public final class FirstRead implements Load.OfLife {
  private static final Figure TIME = Figure.of("start to first MiB", "ms");
  private static final Figure FIRST = Figure.of("CPU, first pass", "s/GiB");
  private static final Figure AGAIN = Figure.of("CPU, second pass", "s/GiB");
  private static final int BATCHES = 64;
  private static final Duration MOST = Duration.ofMinutes(5);

  /** One segment, so that each answer is as long as was asked for. */
  private static final long MOST_BYTES = 1000L << 20;

  @Override
  public String name() {
    return "first-read";
  }

  @Override
  public List<Figure> figures() {
    return List.of(TIME, FIRST, AGAIN);
  }

  @Override
  public Subject on(Server server, Path directory, Plan plan) throws Exception {
    try (Serving serving = Serving.start(server, directory, plan)) {
      Written written = Written.fill(serving, Math.min(MOST_BYTES, plan.sizes().mostBytes()));
      serving.server().stop();
      return new Stopped(server, directory, written);
    }
  }

  private record Stopped(Server server, Path directory, Written written) implements Subject {
    @Override
    public Sample sample() throws Exception {
      try (RunningServer running = RunningServer.start(server, directory, written.topic().port())) {
        EndOffsets.awaitAll(running, written.topic(), written.records());
        fetch(1);
        Sample sample = new Sample().with(TIME, (System.nanoTime() - running.startedNs()) / 1e6);
        for (Figure pass : List.of(FIRST, AGAIN)) {
          double before = running.figures().cpuSeconds();
          Tally tally = fetch(written.batches() / BATCHES);
          sample.with(pass, (running.figures().cpuSeconds() - before) / tally.gibibytes());
        }
        running.stop();
        return sample;
      }
    }

    private Tally fetch(long requests) throws IOException {
      try (RawConnection connection = RawConnection.to(written.topic().port())) {
        return new Pipeline(List.of(connection), written.fetches(BATCHES), 1).run(MOST, requests);
      }
    }
  }
}
