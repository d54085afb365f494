package io.tidelog.released;

import java.io.IOException;
import java.util.Collection;
import java.util.concurrent.Callable;

/** Receives the facts of a running node, to record them or to compare them with a recording. */
interface Facts {
  void once(String file, Collection<String> lines) throws IOException;

  /** For facts that may take a while to appear, such as the first sample of the traffic. */
  void soon(String file, Callable<Collection<String>> lines) throws Exception;

  /** Fails if a fact of the latest release is gone. */
  static Facts kept() {
    return keptSince(Release.latest());
  }

  /** Fails if a fact is gone that this release or a later one has. */
  static Facts keptSince(Release first) {
    return new Facts() {
      @Override
      public void once(String file, Collection<String> lines) throws IOException {
        for (Release release : first.andLater()) {
          release.assertKept(file, lines);
        }
      }

      @Override
      public void soon(String file, Callable<Collection<String>> lines) {
        Release.eventually().untilAsserted(() -> once(file, lines.call()));
      }
    };
  }
}
