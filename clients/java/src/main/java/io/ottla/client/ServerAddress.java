package io.ottla.client;

import java.net.URI;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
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

  private final List<URI> urls;
  private final @Nullable String token;
  private final @Nullable Supplier<String> tokenSupplier;
  private final @Nullable Path certificates;
  private final @Nullable Path clientCertificate;
  private final @Nullable Path clientKey;
  private final String product;

  private ServerAddress(
      List<URI> urls,
      @Nullable String token,
      @Nullable Supplier<String> tokenSupplier,
      @Nullable Path certificates,
      @Nullable Path clientCertificate,
      @Nullable Path clientKey,
      String product) {
    urls.forEach(ServerAddress::validate);
    if (token != null && !PRINTABLE_ASCII.matcher(token).matches()) {
      throw new IllegalArgumentException(
          "the token contains a line break, or another character that is not printable ASCII");
    }
    this.urls = urls;
    this.token = token;
    this.tokenSupplier = tokenSupplier;
    this.certificates = certificates;
    this.clientCertificate = clientCertificate;
    this.clientKey = clientKey;
    this.product = product;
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
      return new ServerAddress(uris, null, null, null, null, null, "ottla-java");
    } catch (IllegalArgumentException e) {
      // The cause is omitted, because it may quote a password.
      throw invalidUrl(urls);
    }
  }

  /**
   * {@return a copy of this address with the given bearer token, and without a token supplier}
   *
   * @param token the token; null for none
   * @throws IllegalArgumentException if the token is not printable ASCII
   */
  public ServerAddress withToken(@Nullable String token) {
    return new ServerAddress(
        urls, token, null, certificates, clientCertificate, clientKey, product);
  }

  /**
   * Returns a copy of this address whose bearer tokens come from a function, for tokens that
   * expire. Each client calls it before its first request, and again after the server has rejected
   * the token. If it throws, or takes more than 30 s, the request fails with the retriable code
   * {@code token_failed}.
   *
   * @param supplier returns a token of printable ASCII; called on the clients' threads
   * @return the new address, which has no fixed token
   */
  public ServerAddress withTokenSupplier(Supplier<String> supplier) {
    Objects.requireNonNull(supplier, "supplier");
    return new ServerAddress(
        urls, null, supplier, certificates, clientCertificate, clientKey, product);
  }

  /**
   * {@return a copy of this address that trusts additional CA certificates}
   *
   * @param certificates a PEM file; null for none
   */
  public ServerAddress withCertificates(@Nullable Path certificates) {
    return new ServerAddress(
        urls, token, tokenSupplier, certificates, clientCertificate, clientKey, product);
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
    return new ServerAddress(urls, token, tokenSupplier, certificates, certificate, key, product);
  }

  /**
   * {@return a copy of this address for a program of Ottla that is built on this library}
   *
   * @param name its name in the {@code User-Agent} header
   */
  @Internal
  public ServerAddress withProduct(String name) {
    return new ServerAddress(
        urls, token, tokenSupplier, certificates, clientCertificate, clientKey, name);
  }

  /** {@return the name in the {@code User-Agent} header} */
  @Internal
  public String product() {
    return product;
  }

  /**
   * {@return the URL, such as {@code https://events.example.org}} User info in it ({@code
   * https://ada:secret@host}) is sent as Basic authentication.
   */
  public URI url() {
    return urls.get(0);
  }

  /** {@return the bearer token; null for none} */
  public @Nullable String token() {
    return token;
  }

  /** {@return the function that supplies bearer tokens; null for none} */
  public @Nullable Supplier<String> tokenSupplier() {
    return tokenSupplier;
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
    return urls.subList(1, urls.size());
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof ServerAddress that
        && urls.equals(that.urls)
        && Objects.equals(token, that.token)
        && Objects.equals(tokenSupplier, that.tokenSupplier)
        && Objects.equals(certificates, that.certificates)
        && Objects.equals(clientCertificate, that.clientCertificate)
        && Objects.equals(clientKey, that.clientKey)
        && product.equals(that.product);
  }

  @Override
  public int hashCode() {
    return Objects.hash(
        urls, token, tokenSupplier, certificates, clientCertificate, clientKey, product);
  }

  /** {@return the comma-separated URLs, without user names and passwords} */
  @Override
  public String toString() {
    return urls.stream().map(ServerAddress::withoutCredentials).collect(Collectors.joining(","));
  }
}
