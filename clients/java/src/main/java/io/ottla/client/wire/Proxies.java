package io.ottla.client.wire;

import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.SocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnknownHostException;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the forward proxy for each URL of a client. The JVM's own settings take precedence.
 * Without them, {@code http_proxy}, {@code https_proxy} and {@code no_proxy} decide, or else the
 * same variables in upper case. Immutable.
 */
final class Proxies extends ProxySelector {
  private static final String TUNNEL_PROPERTY = "jdk.http.auth.tunneling.disabledSchemes";
  private static final Pattern LOOPBACK = Pattern.compile("(.*\\.)?localhost|127(\\.\\d+){3}|::1");
  private static final Pattern IP_ADDRESS =
      Pattern.compile("\\d+(\\.\\d+){3}|[0-9a-f]*:[0-9a-f:.]+");
  private static final Pattern HOST_AND_PORT = Pattern.compile("(\\[.*]|[^:]*):(\\d{1,5})");
  private static final Pattern NETWORK = Pattern.compile("(.*)/(\\d{1,3})");

  /** The proxies that the environment selects, by the {@link #origin} of a URL. */
  private final Map<String, URI> fromEnvironment;

  private Proxies(Map<String, URI> fromEnvironment) {
    this.fromEnvironment = fromEnvironment;
  }

  /**
   * Reads the variables that apply to the URLs.
   *
   * @throws IllegalArgumentException if one of them is no URL of an HTTP proxy. The message omits
   *     the value, which may have a password
   */
  static Proxies of(List<URI> urls, Map<String, String> environment) {
    Map<String, URI> proxies = new HashMap<>();
    for (URI url : urls) {
      String name = url.getScheme() + "_proxy";
      String value = variable(environment, name);
      if (!value.isEmpty()
          && !isSetInJvm(url)
          && !isExempt(url, variable(environment, "no_proxy"))) {
        proxies.put(origin(url), parse(name, value));
      }
    }
    return new Proxies(Map.copyOf(proxies));
  }

  private static String origin(URI url) {
    return url.getScheme() + "://" + url.getHost() + ":" + portOf(url);
  }

  private static int portOf(URI url) {
    if (url.getPort() >= 0) {
      return url.getPort();
    }
    return url.getScheme().equals("https") ? 443 : 80;
  }

  private static String variable(Map<String, String> environment, String name) {
    String value = environment.getOrDefault(name, "").strip();
    return value.isEmpty()
        ? environment.getOrDefault(name.toUpperCase(Locale.ROOT), "").strip()
        : value;
  }

  /** Returns true also if {@code http.nonProxyHosts} exempts the URL from the JVM's proxy. */
  private static boolean isSetInJvm(URI url) {
    return !System.getProperty(url.getScheme() + ".proxyHost", "").isEmpty()
        || selectInJvm(url).stream().anyMatch(proxy -> proxy.type() == Proxy.Type.HTTP);
  }

  private static List<Proxy> selectInJvm(URI url) {
    ProxySelector selector = ProxySelector.getDefault();
    return selector == null ? List.of(Proxy.NO_PROXY) : selector.select(url);
  }

  private static URI parse(String name, String value) {
    try {
      URI proxy = new URI(value.contains("://") ? value : "http://" + value);
      if ("http".equals(proxy.getScheme()) && proxy.getHost() != null) {
        return proxy;
      }
    } catch (URISyntaxException e) {
      // Its message may quote a password.
    }
    throw new IllegalArgumentException(
        name.toUpperCase(Locale.ROOT)
            + " must be a URL such as http://proxy:3128, with any special characters of a password"
            + " percent-encoded");
  }

  /** A host name that {@link URI} does not parse is a container's, which is resolved locally. */
  private static boolean isExempt(URI url, String noProxy) {
    if (url.getHost() == null) {
      return true;
    }
    String host = withoutBrackets(url.getHost().toLowerCase(Locale.ROOT));
    return LOOPBACK.matcher(host).matches()
        || Stream.of(noProxy.toLowerCase(Locale.ROOT).split("[,\\s]+", -1))
            .anyMatch(entry -> matches(entry, host, portOf(url)));
  }

  private static String withoutBrackets(String host) {
    return host.replace("[", "").replace("]", "");
  }

  /** Matches {@code *}, a network, or a host or domain with an optional port. */
  private static boolean matches(String entry, String host, int port) {
    Matcher network = NETWORK.matcher(entry);
    if (network.matches()) {
      return isInNetwork(host, network.group(1), Integer.parseInt(network.group(2)));
    }
    Matcher withPort = HOST_AND_PORT.matcher(entry);
    if (withPort.matches()) {
      return Integer.parseInt(withPort.group(2)) == port && matches(withPort.group(1), host, port);
    }
    String domain = withoutBrackets(entry).replaceFirst("^\\*?\\.", "");
    return entry.equals("*")
        || host.equals(domain)
        || (!domain.isEmpty() && host.endsWith("." + domain));
  }

  private static boolean isInNetwork(String host, String network, int prefixBits) {
    if (!IP_ADDRESS.matcher(host).matches() || !IP_ADDRESS.matcher(network).matches()) {
      return false;
    }
    try {
      byte[] address = InetAddress.getByName(host).getAddress();
      byte[] base = InetAddress.getByName(network).getAddress();
      int differingBits = new BigInteger(1, address).xor(new BigInteger(1, base)).bitLength();
      return address.length == base.length
          && differingBits <= address.length * Byte.SIZE - prefixBits;
    } catch (UnknownHostException e) {
      return false;
    }
  }

  @Override
  public List<Proxy> select(URI url) {
    URI proxy = fromEnvironment.get(origin(url));
    return proxy == null
        ? selectInJvm(url)
        : List.of(
            new Proxy(
                Proxy.Type.HTTP,
                InetSocketAddress.createUnresolved(proxy.getHost(), portOf(proxy))));
  }

  @Override
  public void connectFailed(URI url, SocketAddress proxy, IOException failure) {
    // HttpClient never calls this.
  }

  /** Returns the {@code Proxy-Authorization} header for the URL; null if it needs none. */
  @Nullable String authorization(URI url) {
    URI proxy = fromEnvironment.get(origin(url));
    return proxy == null || proxy.getUserInfo() == null
        ? null
        : Credentials.basic(proxy.getUserInfo());
  }

  /** Returns the URL and the host and port of its proxy, if it has one, for messages. */
  String describe(String url) {
    List<Proxy> proxies = select(URI.create(url));
    return !proxies.isEmpty()
            && proxies.get(0).type() == Proxy.Type.HTTP
            && proxies.get(0).address() instanceof InetSocketAddress proxy
        ? url + " through the proxy " + proxy.getHostString() + ":" + proxy.getPort()
        : url;
  }

  /**
   * Explains a {@code 407}. By default, the JDK silently drops Basic credentials from {@code
   * CONNECT}, and only a property of the whole JVM changes that.
   */
  String explainRejection(URI url) {
    if (authorization(url) == null) {
      return "The proxy requires a name and password, which its URL can contain.";
    }
    boolean isDropped =
        url.getScheme().equals("https")
            && System.getProperty(TUNNEL_PROPERTY, "basic")
                .toLowerCase(Locale.ROOT)
                .contains("basic");
    return isDropped
        ? "For https, Java sends a proxy's password only with the option -D"
            + TUNNEL_PROPERTY
            + "=."
        : "The proxy has rejected the name and password.";
  }
}
