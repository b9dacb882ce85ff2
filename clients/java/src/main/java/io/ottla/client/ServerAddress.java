package io.ottla.client;

import java.net.URI;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The address of a server, with the credentials for it. Immutable.
 *
 * @param url the URL, such as {@code https://events.example.org}. A name and password in it ({@code
 *     https://ada:secret@host}) are sent as Basic authentication
 * @param token the token that this client shows; null for none
 * @param certificates a file with certificates (PEM) that may vouch for an https server, beside the
 *     usual ones; null for none
 * @param clientCertificate a file with the certificate that this client shows to an https server
 *     (PEM); null for none
 * @param clientKey a file with the private key of that certificate (PEM, PKCS #8); null if the key
 *     is in the certificate's file
 * @param others the URLs of other nodes of the same deployment, any of which can answer. They are
 *     asked if the one before does not answer
 */
public record ServerAddress(
    URI url,
    @Nullable String token,
    @Nullable Path certificates,
    @Nullable Path clientCertificate,
    @Nullable Path clientKey,
    List<URI> others) {
  /** An authority whose host is a name of any kind, such as that of a container. */
  private static final Pattern NAMED = Pattern.compile("([^@]*@)?[\\w.-]+(:\\d{1,5})?");

  /** Checks that each URL is of HTTP or HTTPS, and has a host. */
  public ServerAddress {
    others = List.copyOf(others);
    check(Objects.requireNonNull(url, "url"));
    others.forEach(ServerAddress::check);
  }

  private static void check(URI url) {
    String authority = url.getRawAuthority();
    boolean hasHost =
        url.getHost() != null || (authority != null && NAMED.matcher(authority).matches());
    if (!hasHost || !("http".equals(url.getScheme()) || "https".equals(url.getScheme()))) {
      throw new IllegalArgumentException(
          "not an address such as http://127.0.0.1:8080: " + shown(url));
    }
  }

  private static String shown(URI url) {
    return url.toString().replaceFirst("//[^/@]*@", "//");
  }

  /**
   * {@return an address without credentials}
   *
   * @param urls the URL; or the URLs of several nodes of one deployment, with commas between
   */
  public static ServerAddress of(String urls) {
    List<URI> all = Arrays.stream(urls.split(",", -1)).map(String::strip).map(URI::create).toList();
    return new ServerAddress(all.get(0), null, null, null, null, all.subList(1, all.size()));
  }

  /**
   * {@return the same address with a token}
   *
   * @param token the token; null for none
   */
  public ServerAddress withToken(@Nullable String token) {
    return new ServerAddress(url, token, certificates, clientCertificate, clientKey, others);
  }

  /**
   * {@return the same address with more trusted certificates}
   *
   * @param certificates a file in PEM; null for none
   */
  public ServerAddress withCertificates(@Nullable Path certificates) {
    return new ServerAddress(url, token, certificates, clientCertificate, clientKey, others);
  }

  /**
   * Returns the same address with a certificate that this client shows. A server that knows it
   * needs no token.
   *
   * @param certificate a file with the certificate in PEM; null for none
   * @param key a file with its private key in PEM; null if the key is in the certificate's file
   * @return the address
   */
  public ServerAddress withClientCertificate(@Nullable Path certificate, @Nullable Path key) {
    return new ServerAddress(url, token, certificates, certificate, key, others);
  }

  /**
   * {@return the URL without a user and password; if there are several, all of them with commas
   * between}
   */
  @Override
  public String toString() {
    return Stream.concat(Stream.of(url), others.stream())
        .map(ServerAddress::shown)
        .collect(Collectors.joining(","));
  }
}
