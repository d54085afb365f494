package io.tidelog.bench.load;

import io.tidelog.bench.floor.SendfileFloor;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Sample;
import io.tidelog.bench.run.Load;
import io.tidelog.bench.run.PageCache;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.run.Subject;
import io.tidelog.bench.server.RunningServer;
import io.tidelog.bench.wire.FetchWork;
import io.tidelog.bench.wire.Payload;
import io.tidelog.bench.wire.Pipeline;
import io.tidelog.bench.wire.Tally;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Fetch from the page cache, pipelined. The samples go on through a log that is far larger than the
 * processor's cache, because a copy of bytes that are in that cache costs too little.
 *
 * @param name what it is called
 * @param connections over how many connections; a floor has one
 * @param batches how many 16 KiB batches a request asks for
 * @param partitions how many a request names, without a fetch session; only the first has records
 * @param figures what is asked of it
 */
public record RawFetch(
    String name, int connections, int batches, int partitions, List<Figure> figures)
    implements Load.OfRequests {
  private static final int DEPTH = 16;

  /** Reading writes nothing, so there may be more of it than there is memory. */
  private static final long NO_BOUND = Long.MAX_VALUE;

  /** A fetch of one partition. */
  public RawFetch(String name, int connections, int batches, List<Figure> figures) {
    this(name, connections, batches, 1, figures);
  }

  @Override
  public Subject on(RunningServer server, Plan plan) throws Exception {
    Serving serving = Serving.of(server, plan);
    Written written = Written.fill(serving, plan.sizes().mostBytes(), partitions);
    PageCache.writeBack();
    return new Running(serving, written);
  }

  @Override
  public Optional<Subject> floor(Path directory, Plan plan) throws IOException {
    boolean hasFloor =
        figures.stream().anyMatch(figure -> figure.against() == Figure.Against.FLOOR);
    return hasFloor
        ? Optional.of(
            SendfileFloor.start(
                directory,
                plan,
                RawFigures.PER_GIB,
                batches * Payload.KIB_16.batch().sizeInBytes()))
        : Optional.empty();
  }

  private final class Running extends ServedSubject {
    private final Written written;
    private final FetchWork fetches;

    Running(Serving serving, Written written) {
      super(serving);
      this.written = written;
      this.fetches = written.fetches(batches);
    }

    @Override
    public void close() throws IOException {
      written.topic().delete();
      super.close();
    }

    @Override
    Sample run(Duration span) throws Exception {
      Pipeline pipeline = new Pipeline(serving.connect(connections), fetches, DEPTH);
      double before = serving.cpuSeconds();
      Tally tally = pipeline.run(span, NO_BOUND);
      return RawFigures.sample(tally, serving.cpuSeconds() - before);
    }
  }
}
