package io.tidelog.cli.serve;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import org.junit.jupiter.api.Test;

class SimpleLoggingTest {
  @Test
  void serveHasTheDefaultsOfTheOtherCommands() throws IOException {
    Properties file = new Properties();
    try (Reader reader =
        Files.newBufferedReader(Path.of("src/main/resources/simplelogger.properties"))) {
      file.load(reader);
    }
    Properties code = new Properties();
    SimpleLogging.DEFAULTS.forEach((key, value) -> code.put(SimpleLogging.PREFIX + key, value));

    assertThat(code).isEqualTo(file);
  }
}
