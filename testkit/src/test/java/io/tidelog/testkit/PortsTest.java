package io.tidelog.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PortsTest {
  @Test
  void no_port_is_returned_twice() throws IOException {
    List<Integer> ports = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      int first = Ports.firstOfFree(3);
      ports.addAll(List.of(first, first + 1, first + 2, Ports.free()));
    }
    assertThat(ports).doesNotHaveDuplicates();
  }
}
