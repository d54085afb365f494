package io.tidelog.cli;

import io.tidelog.config.Build;
import picocli.CommandLine.IVersionProvider;

/** The output of {@code --version}. */
final class Version implements IVersionProvider {
  @Override
  public String[] getVersion() {
    return new String[] {text()};
  }

  static String text() {
    return "tidelog " + Build.VERSION + " on Java " + Runtime.version();
  }
}
