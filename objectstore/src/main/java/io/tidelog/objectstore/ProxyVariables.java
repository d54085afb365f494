package io.tidelog.objectstore;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.URI;
import java.net.URLDecoder;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Chooses a proxy from the environment by curl's rules. The SDK knows no domains or networks in
 * NO_PROXY, and uses one variable for all schemes.
 */
@NullMarked
record ProxyVariables(Map<String, String> environment) {
  private static final int DEFAULT_PORT = 1080;
  private static final Pattern ADDRESS =
      Pattern.compile(
          "(?i)(?:http://|(?<socks>socks5h?)://|(?!\\w+://))(?:(?<user>[^:]*)(?::(?<password>.*))?@)?"
              + "(?<host>\\[[^]]+]|[^:/@]+)(?::(?<port>[0-9]{1,5}))?/?");

  /** A proxy, and its login unless the user is empty. */
  record Route(Proxy proxy, String user, String password) {
    Route(Proxy.Type type, String host, int port, String user, String password) {
      this(new Proxy(type, InetSocketAddress.createUnresolved(host, port)), user, password);
    }

    @Override
    public String toString() {
      return proxy.toString();
    }
  }

  /** Empty for a direct connection. */
  Optional<Route> routeTo(URI store) throws IOException {
    Optional<String> name = firstSet(store.getScheme() + "_proxy").or(() -> firstSet("all_proxy"));
    String exceptions = firstSet("no_proxy").map(environment::get).orElse("");
    String host = normalized(store.getHost());
    if (name.isEmpty()
        || Stream.of(exceptions.split("[,\\s]+"))
            .anyMatch(entry -> covers(normalized(entry), host))) {
      return Optional.empty();
    }
    Matcher address = ADDRESS.matcher(environment.getOrDefault(name.get(), "").strip());
    int port = !address.matches() ? -1 : Integer.parseInt(part(address, "port", "" + DEFAULT_PORT));
    if (port < 1 || port > 65_535) {
      // Without the value, which may hold a password.
      throw new IOException(
          "%s is not http://[USER:PASSWORD@]HOST:PORT or socks5://HOST:PORT. Correct it, or add %s to NO_PROXY."
              .formatted(name.get(), host));
    }
    return Optional.of(
        new Route(
            address.group("socks") == null ? Proxy.Type.HTTP : Proxy.Type.SOCKS,
            address.group("host"),
            port,
            decoded(part(address, "user", "")),
            decoded(part(address, "password", ""))));
  }

  /** The name under which a variable has a value. Lower case comes first. */
  private Optional<String> firstSet(String name) {
    return Stream.of(name.toLowerCase(Locale.ROOT), name.toUpperCase(Locale.ROOT))
        .filter(each -> !environment.getOrDefault(each, "").isBlank())
        .findFirst();
  }

  private static String part(Matcher address, String group, String otherwise) {
    return Optional.ofNullable(address.group(group)).orElse(otherwise);
  }

  /** URLDecoder is for forms: it would turn + into a space, and reject a lone %. */
  private static String decoded(String text) {
    return URLDecoder.decode(
        text.replaceAll("%(?!\\p{XDigit}{2})", "%25").replace("+", "%2B"), UTF_8);
  }

  private static String normalized(String host) {
    return host.toLowerCase(Locale.ROOT).replaceAll("^\\.|\\.$|[\\[\\]]", "");
  }

  private static boolean covers(String entry, String host) {
    if (entry.contains("*")) {
      return host.matches(Pattern.quote(entry).replace("*", "\\E.*\\Q"));
    } else if (host.contains(":") || host.matches("[0-9.]+")) {
      return isInNetwork(host, entry.split("/", 2));
    }
    return host.equals(entry) || host.endsWith("." + entry);
  }

  /** The network is an address, and optionally the length of its prefix. */
  private static boolean isInNetwork(String host, String[] network) {
    try {
      byte[] address = InetAddress.ofLiteral(host).getAddress();
      byte[] first = InetAddress.ofLiteral(network[0]).getAddress();
      int bits = address.length * Byte.SIZE;
      int prefix = network.length == 1 ? bits : Integer.parseUnsignedInt(network[1]);
      return address.length == first.length
          && new BigInteger(1, address).xor(new BigInteger(1, first)).bitLength() <= bits - prefix;
    } catch (IllegalArgumentException notAnAddress) {
      return false;
    }
  }
}
