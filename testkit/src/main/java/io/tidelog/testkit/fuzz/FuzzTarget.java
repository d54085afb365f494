package io.tidelog.testkit.fuzz;

import java.util.List;

/**
 * A claim about arbitrary bytes from a disk or a client: they are correctly decoded or rejected,
 * with memory use that does not depend on the sizes that they declare.
 *
 * <p>The implementing test class needs a constructor without parameters, and one test that calls
 * {@link KnownInputs#replay}. Its name must end with {@code FuzzTest}, so that {@code ./dev fuzz}
 * finds it.
 */
public interface FuzzTarget {

  /** The initial inputs. They should be valid, so that they reach most of the code at once. */
  List<byte[]> seeds() throws Exception;

  /**
   * Throws if the claim does not hold for this input. It may modify the input, and its behavior
   * must depend on nothing else.
   */
  void check(byte[] input) throws Exception;

  /** The classes whose branches guide the fuzzer. */
  default List<String> guidedBy() {
    return List.of("io.tidelog.**");
  }
}
