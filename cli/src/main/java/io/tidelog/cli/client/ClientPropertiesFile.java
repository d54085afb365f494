package io.tidelog.cli.client;

import io.tidelog.cli.terminal.CommandException;
import io.tidelog.disk.TextFile;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.regex.Pattern;

/** Reads a client properties file. No message quotes the file, because it holds passwords. */
public final class ClientPropertiesFile {
  private static final int MAX_BYTES = 4 << 20;

  /**
   * The key of a line NAME=VALUE. Any other line may be a part of a password or of a PEM key, whose
   * last line ends in "=".
   */
  private static final Pattern ASSIGNED =
      Pattern.compile(
          "(?m)^[ \\t]*+([^\\s=:]{1,100}+)[ \\t]*+[=:](?:[ \\t]*+[^\\s=]|(?<=\\.\\w{1,30}=))");

  private ClientPropertiesFile() {}

  /** Its configs. */
  public static ClientConfigs read(Path file) {
    String name = "client properties file " + file;
    Map<String, String> configs = new HashMap<>();
    Set<String> repeated = new HashSet<>();
    Properties properties =
        new Properties() {
          @Override
          public synchronized Object put(Object key, Object value) {
            String earlier = configs.put((String) key, (String) value);
            if (earlier != null && !earlier.equals(value)) {
              repeated.add((String) key);
            }
            return earlier;
          }
        };
    String text;
    try (InputStream in = Files.newInputStream(file)) {
      text = TextFile.readProperties(in, MAX_BYTES);
      properties.load(new StringReader(text));
    } catch (TextFile.InvalidTextException e) {
      throw CommandException.usage(name + " " + e.getMessage());
    } catch (NoSuchFileException e) {
      throw CommandException.unreachable(name + " does not exist");
    } catch (AccessDeniedException e) {
      throw CommandException.unreachable(name + " cannot be read: permission denied");
    } catch (IOException e) {
      throw CommandException.unreachable(name + " cannot be read: " + e.getMessage());
    } catch (IllegalArgumentException e) {
      throw CommandException.usage(
          name + " has a \\u without four hexadecimal digits; write a backslash as \\\\");
    }
    Set<String> unnamed = new HashSet<>(configs.keySet());
    ASSIGNED.matcher(text).results().forEach(line -> unnamed.remove(line.group(1)));
    return new ClientConfigs(file.toString(), configs, unnamed, repeated);
  }
}
