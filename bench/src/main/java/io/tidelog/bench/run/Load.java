package io.tidelog.bench.run;

import io.tidelog.bench.result.Figure;
import io.tidelog.bench.server.RunningServer;
import io.tidelog.bench.server.Server;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Something that servers are made to do. */
public interface Load {
  /** What it is called on the command line and in the table. */
  String name();

  /** What its samples hold. */
  List<Figure> figures();

  /** The most pairs that are worth their time. */
  default int maxPairs() {
    return Integer.MAX_VALUE;
  }

  /** Requests to a server that runs, and goes on to serve the next load. */
  interface OfRequests extends Load {
    /** A load whose samples vary much takes this multiple of the plan's pairs. */
    default int pairsFactor() {
      return 1;
    }

    /** Prepares it. */
    Subject on(RunningServer server, Plan plan) throws Exception;

    /**
     * Prepares the same for a bare loop around the same system calls, if there is one.
     *
     * @param directory an empty one, deleted afterwards
     */
    default Optional<Subject> floor(Path directory, Plan plan) throws Exception {
      return Optional.empty();
    }
  }

  /** One that starts servers of its own. */
  interface OfLife extends Load {
    /**
     * Prepares it.
     *
     * @param directory an empty one, deleted afterwards
     */
    Subject on(Server server, Path directory, Plan plan) throws Exception;
  }
}
