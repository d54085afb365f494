package io.tidelog.coverage;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jacoco.core.data.ExecutionDataReader;
import org.jacoco.core.data.ExecutionDataStore;
import org.junit.platform.engine.UniqueId;

/**
 * A test method that has passed, and what it executed.
 *
 * @param id JUnit's unique id
 */
record RecordedMethod(String module, String id, long durationMs, ExecutionDataStore executed) {
  static List<RecordedMethod> readAll() throws IOException {
    List<RecordedMethod> methods = new ArrayList<>();
    for (String module : TestJvm.MODULES) {
      for (Path file : TestJvm.tree(TestJvm.OUTPUT.resolve(module))) {
        if (Files.isRegularFile(file)) {
          ExecutionDataReader reader =
              new ExecutionDataReader(new ByteArrayInputStream(Files.readAllBytes(file)));
          reader.setSessionInfoVisitor(session -> {
            long durationMs = session.getDumpTimeStamp() - session.getStartTimeStamp();
            ExecutionDataStore executed = new ExecutionDataStore();
            reader.setExecutionDataVisitor(executed);
            methods.add(new RecordedMethod(module, session.getId(), durationMs, executed));
          });
          reader.read();
        }
      }
    }
    if (methods.isEmpty()) {
      throw new IOException("No test is recorded in " + TestJvm.OUTPUT + ". Run ./dev coverage.");
    }
    return methods;
  }

  String className() {
    return UniqueId.parse(id).getSegments().get(1).getValue();
  }

  /** As {@code ./dev test} takes it. */
  String name() {
    String method = UniqueId.parse(id).getLastSegment().getValue();
    return className().replaceFirst(".*[.]", "") + "#" + method.replaceFirst("[(].*", "");
  }
}
