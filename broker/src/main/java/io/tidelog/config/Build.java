package io.tidelog.config;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

/** Facts about this build of Tidelog. Startup does not need this class. */
public final class Build {
  /**
   * The version in the pom. It is not read from the manifest, which is the application's if that
   * shades an embedded broker into its own jar.
   */
  public static final String VERSION = readVersion();

  private Build() {}

  private static String readVersion() {
    try (InputStream text = Build.class.getResourceAsStream("version.txt")) {
      return new String(text.readAllBytes(), StandardCharsets.UTF_8).strip();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
