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
 * A server's URLs and the credentials for connecting to it. Immutable.
 *
 * @param url the URL, such as {@code https://events.example.org}. User info in it ({@code
 *     https://ada:secret@host}) is sent as Basic authentication
 * @param token the bearer token; null for none
 * @param certificates a PEM file of CA certificates to trust in addition to the JVM's defaults;
 *     null for none
 * @param clientCertificate a PEM file with the client certificate for mutual TLS; null for none
 * @param clientKey a PEM file with that certificate's PKCS #8 private key; null if the key is in
 *     the certificate file
 * @param otherUrls the URLs of other nodes of the same deployment. Any node can serve any request;
 *     the client fails over to the next one if a node does not respond
 */
@Stable
public record ServerAddress(
    URI url,
    @Nullable String token,
    @Nullable Path certificates,
    @Nullable Path clientCertificate,
    @Nullable Path clientKey,
    List<URI> otherUrls) {
  /**
   * Also matches host names that {@link URI} does not parse, such as container names with
   * underscores.
   */
  private static final Pattern LENIENT_AUTHORITY = Pattern.compile("([^@]*@)?[\\w.-]+(:\\d{1,5})?");

  /** Matches the user info in any text, even if the password has characters that a URL forbids. */
  private static final Pattern LENIENT_USER_INFO = Pattern.compile("(^|//)(?:(?!://).)*@");

  private static final Pattern PRINTABLE_ASCII = Pattern.compile("[ -~]*");

  /**
   * Validates that each URL uses HTTP or HTTPS and has a host, and that the token is printable
   * ASCII.
   */
  public ServerAddress {
    otherUrls = List.copyOf(otherUrls);
    validate(Objects.requireNonNull(url, "url"));
    otherUrls.forEach(ServerAddress::validate);
    if (token != null && !PRINTABLE_ASCII.matcher(token).matches()) {
      throw new IllegalArgumentException(
          "the token contains a line break, or another character that is not printable ASCII");
    }
  }

  private static void validate(URI url) {
    String authority = url.getRawAuthority();
    boolean hasHost =
        url.getHost() != null
            || (authority != null && LENIENT_AUTHORITY.matcher(authority).matches());
    if (!hasHost || !("http".equals(url.getScheme()) || "https".equals(url.getScheme()))) {
      throw invalidUrl(url.toString());
    }
  }

  private static IllegalArgumentException invalidUrl(String text) {
    return new IllegalArgumentException(
        "invalid server URL: "
            + LENIENT_USER_INFO.matcher(text).replaceAll("$1")
            + "; expected a URL such as http://127.0.0.1:8080");
  }

  private static String withoutCredentials(URI url) {
    return url.toString().replaceFirst("//[^/@]*@", "//");
  }

  /**
   * {@return an address without a token or certificates}
   *
   * @param urls one URL, or a comma-separated list of the URLs of a deployment's nodes
   * @throws IllegalArgumentException if a URL is invalid. The message omits any password
   */
  public static ServerAddress of(String urls) {
    try {
      List<URI> uris =
          Arrays.stream(urls.split(",", -1)).map(String::strip).map(URI::create).toList();
      return new ServerAddress(uris.get(0), null, null, null, null, uris.subList(1, uris.size()));
    } catch (IllegalArgumentException e) {
      // The cause is omitted, because it may quote a password.
      throw invalidUrl(urls);
    }
  }

  /**
   * {@return a copy of this address with the given bearer token}
   *
   * @param token the token; null for none
   * @throws IllegalArgumentException if the token is not printable ASCII
   */
  public ServerAddress withToken(@Nullable String token) {
    return new ServerAddress(url, token, certificates, clientCertificate, clientKey, otherUrls);
  }

  /**
   * {@return a copy of this address that trusts additional CA certificates}
   *
   * @param certificates a PEM file; null for none
   */
  public ServerAddress withCertificates(@Nullable Path certificates) {
    return new ServerAddress(url, token, certificates, clientCertificate, clientKey, otherUrls);
  }

  /**
   * Returns a copy of this address with a client certificate. No token is required if the server
   * accepts the certificate.
   *
   * @param certificate a PEM file with the certificate; null for none
   * @param key a PEM file with the private key; null if the key is in the certificate file
   * @return the new address
   */
  public ServerAddress withClientCertificate(@Nullable Path certificate, @Nullable Path key) {
    return new ServerAddress(url, token, certificates, certificate, key, otherUrls);
  }

  /** {@return the comma-separated URLs, without user names and passwords} */
  @Override
  public String toString() {
    return Stream.concat(Stream.of(url), otherUrls.stream())
        .map(ServerAddress::withoutCredentials)
        .collect(Collectors.joining(","));
  }
}
