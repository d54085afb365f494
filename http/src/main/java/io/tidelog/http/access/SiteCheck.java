package io.tidelog.http.access;

import io.tidelog.http.HttpException;
import io.tidelog.protocol.OneLine;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Keeps other web sites from using a browser to reach the console. The Host check stops DNS
 * rebinding, and the Origin check stops cross-site requests.
 */
public final class SiteCheck {
  private static final Pattern HOST =
      Pattern.compile("(\\[[0-9a-f:.]{2,45}]|[a-z0-9_.-]{1,253})(:[0-9]{1,5})?");
  private static final Pattern IP_ADDRESS = Pattern.compile("\\[.*]|[0-9]{1,3}(\\.[0-9]{1,3}){3}");
  private static final Pattern LOOPBACK =
      Pattern.compile("localhost|\\[::1]|\\[0(:0){6}:1]|127(\\.[0-9]{1,3}){3}");

  /** Which Host headers pass, besides loopback and the listed names. */
  public enum Scope {
    /** No others. */
    LOOPBACK,
    /** Any IP address, since DNS rebinding needs a name. */
    ANY_ADDRESS,
    /** All. */
    ANY_NAME
  }

  private final Scope scope;
  private final Set<String> names = new HashSet<>();

  public SiteCheck(Scope scope, Collection<String> names) {
    this.scope = scope;
    names.forEach(name -> this.names.add(name.toLowerCase(Locale.ROOT)));
  }

  /**
   * Checks the Host headers. The port is ignored, because tunnels and containers change it.
   *
   * @param values null if there is none
   */
  public void checkHost(List<String> values) {
    if (values == null && scope == Scope.ANY_NAME) {
      return; // Some load balancers probe with HTTP/1.0.
    }
    if (values == null || values.size() != 1) {
      throw HttpException.badRequest("A request needs exactly one Host header.");
    }
    Matcher host = HOST.matcher(values.get(0).toLowerCase(Locale.ROOT));
    if (!host.matches() || !isKnown(host.group(1))) {
      throw HttpException.forbidden(
          "The host \"%s\" is not a name of this server. If it should be, add it to tidelog.console.hosts."
              .formatted(OneLine.of(values.get(0))));
    }
  }

  private boolean isKnown(String host) {
    return scope == Scope.ANY_NAME
        || names.contains(host)
        || LOOPBACK.matcher(host).matches()
        || (scope == Scope.ANY_ADDRESS && IP_ADDRESS.matcher(host).matches());
  }

  /**
   * Requires that a request comes from the console's own pages, or from no page at all.
   *
   * @param origins the Origin headers; null if there is none
   */
  public static void checkOrigin(List<String> origins, String host, boolean usesTls) {
    for (String origin : origins == null ? List.<String>of() : origins) {
      // A proxy may add TLS in front of a plain console.
      boolean isOwn =
          origin.equalsIgnoreCase("https://" + host)
              || (!usesTls && origin.equalsIgnoreCase("http://" + host));
      if (!isOwn) {
        throw HttpException.forbidden(
            "Requests from the origin \"" + OneLine.of(origin) + "\" are not allowed.");
      }
    }
  }

  /**
   * Rejects an API request that another site caused without an Origin, as an image or a link does.
   *
   * @param fetchSite the Sec-Fetch-Site header, or null
   */
  public static void checkFetchSite(String fetchSite) {
    if (fetchSite != null && !fetchSite.equals("same-origin") && !fetchSite.equals("none")) {
      throw HttpException.forbidden("Requests from other sites are not allowed.");
    }
  }
}
