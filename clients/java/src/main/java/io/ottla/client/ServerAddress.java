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

/** A server's URLs and the credentials for connecting to it. Immutable. */
@Stable
public final class ServerAddress {
  /**
   * Also matches host names that {@link URI} does not parse, such as container names with
   * underscores.
   */
  private static final Pattern LENIENT_AUTHORITY = Pattern.compile("([^@]*@)?[\\w.-]+(:\\d{1,5})?");

  /** Matches the user info in any text, even if the password has characters that a URL forbids. */
  private static final Pattern LENIENT_USER_INFO = Pattern.compile("(^|//)(?:(?!://).)*@");

  private static final Pattern PRINTABLE_ASCII = Pattern.compile("[ -~]*");

  private final URI url;
  private final @Nullable String token;
  private final @Nullable Path certificates;
  private final @Nullable Path clientCertificate;
  private final @Nullable Path clientKey;
  private final List<URI> otherUrls;

  private ServerAddress(
      URI url,
      @Nullable String token,
      @Nullable Path certificates,
      @Nullable Path clientCertificate,
      @Nullable Path clientKey,
      List<URI> otherUrls) {
    validate(url);
    otherUrls.forEach(ServerAddress::validate);
    if (token != null && !PRINTABLE_ASCII.matcher(token).matches()) {
      throw new IllegalArgumentException(
          "the token contains a line break, or another character that is not printable ASCII");
    }
    this.url = url;
    this.token = token;
    this.certificates = certificates;
    this.clientCertificate = clientCertificate;
    this.clientKey = clientKey;
    this.otherUrls = List.copyOf(otherUrls);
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

  /**
   * {@return the URL, such as {@code https://events.example.org}} User info in it ({@code
   * https://ada:secret@host}) is sent as Basic authentication.
   */
  public URI url() {
    return url;
  }

  /** {@return the bearer token; null for none} */
  public @Nullable String token() {
    return token;
  }

  /**
   * {@return a PEM file of CA certificates to trust in addition to the JVM's defaults; null for
   * none}
   */
  public @Nullable Path certificates() {
    return certificates;
  }

  /** {@return a PEM file with the client certificate for mutual TLS; null for none} */
  public @Nullable Path clientCertificate() {
    return clientCertificate;
  }

  /**
   * {@return a PEM file with the client certificate's PKCS #8 private key; null if the key is in
   * the certificate file}
   */
  public @Nullable Path clientKey() {
    return clientKey;
  }

  /**
   * {@return the URLs of other nodes of the same deployment} Any node can serve any request; the
   * client fails over to the next one if a node does not respond.
   */
  public List<URI> otherUrls() {
    return otherUrls;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof ServerAddress that
        && url.equals(that.url)
        && Objects.equals(token, that.token)
        && Objects.equals(certificates, that.certificates)
        && Objects.equals(clientCertificate, that.clientCertificate)
        && Objects.equals(clientKey, that.clientKey)
        && otherUrls.equals(that.otherUrls);
  }

  @Override
  public int hashCode() {
    return Objects.hash(url, token, certificates, clientCertificate, clientKey, otherUrls);
  }

  /** {@return the comma-separated URLs, without user names and passwords} */
  @Override
  public String toString() {
    return Stream.concat(Stream.of(url), otherUrls.stream())
        .map(ServerAddress::withoutCredentials)
        .collect(Collectors.joining(","));
  }
}
