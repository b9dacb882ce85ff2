package io.ottla.security.authentication;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.tls.ClientAuthorities;
import java.security.cert.CertificateException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.security.auth.x500.X500Principal;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authenticates clients by their TLS certificates. A certificate is accepted if it is within its
 * validity period and chains to a currently trusted CA. Thread-safe.
 *
 * <p>Permissions are looked up by the names in the certificate: the full subject ({@code
 * CN=shop,O=Example}), its common name ({@code shop}), and each subject alternative name. The
 * principal gets the union of their permissions. If none of the names is configured, the client is
 * authenticated but has no permissions.
 */
public final class ClientCertificates {
  private static final Logger LOG = LoggerFactory.getLogger(ClientCertificates.class);

  private final ClientAuthorities authorities;
  private final Map<String, Permissions> permissionsByName;
  private final RateLimits limits;
  private final InstantSource clock;

  /**
   * Cache of verified certificates, which avoids a signature check per request. A connection always
   * yields the same certificate object, so the weak key is released with the connection.
   */
  private final Cache<X509Certificate, Verification> verifiedCache =
      Caffeine.newBuilder().weakKeys().expireAfterWrite(Duration.ofMinutes(5)).build();

  private record Verification(X509ExtendedTrustManager trustManager, Principal principal) {}

  /**
   * Creates an authenticator that trusts the given CAs.
   *
   * @param permissionsByName the permissions of each name. Subjects are normalized, so their
   *     components may be separated by spaces
   * @param limits the limits of each subject
   */
  public ClientCertificates(
      ClientAuthorities authorities,
      Map<String, Permissions> permissionsByName,
      RateLimits limits,
      InstantSource clock) {
    this.authorities = authorities;
    this.permissionsByName =
        permissionsByName.entrySet().stream()
            .collect(
                Collectors.toUnmodifiableMap(
                    entry -> normalize(entry.getKey()), Map.Entry::getValue, Permissions::union));
    this.limits = limits;
    this.clock = clock;
  }

  private static String normalize(String name) {
    try {
      return name.indexOf('=') < 0 ? name : new X500Principal(name).getName();
    } catch (IllegalArgumentException e) {
      return name; // not a distinguished name, but possibly a URI
    }
  }

  Stream<Permissions> issuedPermissions() {
    return permissionsByName.values().stream();
  }

  /**
   * Authenticates a client by its certificate.
   *
   * @param chain the client's certificate chain, leaf first
   * @return the principal, or empty if the certificate is outside its validity period or not
   *     trusted
   */
  public Optional<Principal> authenticate(List<X509Certificate> chain) {
    X509Certificate leaf = chain.getFirst();
    Instant now = clock.instant();
    if (now.isBefore(leaf.getNotBefore().toInstant())
        || !now.isBefore(leaf.getNotAfter().toInstant())) {
      return Optional.empty();
    }
    return authorities
        .current()
        .flatMap(trustManager -> verify(chain, trustManager))
        .map(Verification::principal);
  }

  private Optional<Verification> verify(
      List<X509Certificate> chain, X509ExtendedTrustManager trustManager) {
    X509Certificate leaf = chain.getFirst();
    Verification cached = verifiedCache.getIfPresent(leaf);
    if (cached != null && cached.trustManager().equals(trustManager)) {
      return Optional.of(cached);
    }
    try {
      trustManager.checkClientTrusted(
          chain.toArray(new X509Certificate[0]), leaf.getPublicKey().getAlgorithm());
    } catch (CertificateException e) {
      LOG.debug("client certificate rejected: subject={}", subject(leaf), e);
      return Optional.empty();
    }
    Verification verification = new Verification(trustManager, toPrincipal(leaf));
    verifiedCache.put(leaf, verification);
    return Optional.of(verification);
  }

  private Principal toPrincipal(X509Certificate certificate) {
    List<String> subjectNames = subjectNames(certificate);
    List<String> alternativeNames = alternativeNames(certificate);
    List<String> names = Stream.concat(subjectNames.stream(), alternativeNames.stream()).toList();
    // Some authorities use one subject for all clients. Clients with different permissions must
    // still have different names, because the name determines what they own.
    Stream<String> qualifiers =
        alternativeNames.stream()
            .filter(name -> permissionsByName.containsKey(name) && !subjectNames.contains(name))
            .sorted();
    String principalName =
        Stream.concat(names.stream().limit(1), qualifiers)
            .distinct()
            .collect(Collectors.joining(";"));
    return new Principal(
        names.isEmpty() ? "unnamed client" : principalName,
        Permissions.ofNames(names, permissionsByName),
        limits,
        "certificate-" + certificate.getSerialNumber().toString(16),
        Authentication.CERTIFICATE);
  }

  /**
   * Returns a certificate's subject in RFC 2253 format, which is the name to use when configuring
   * its permissions.
   */
  public static String subject(X509Certificate certificate) {
    return certificate.getSubjectX500Principal().getName();
  }

  /** Returns the certificate's subject (unless empty), followed by its common names. */
  private static List<String> subjectNames(X509Certificate certificate) {
    String subject = subject(certificate);
    List<String> names = new ArrayList<>();
    if (!subject.isEmpty()) {
      names.add(subject);
    }
    try {
      for (Rdn rdn : new LdapName(subject).getRdns()) {
        if (rdn.getType().equalsIgnoreCase("CN") && rdn.getValue() instanceof String name) {
          names.add(name);
        }
      }
    } catch (InvalidNameException e) {
      LOG.warn("failed to parse the subject of a certificate: subject={}", subject, e);
    }
    return names;
  }

  private static List<String> alternativeNames(X509Certificate certificate) {
    List<String> names = new ArrayList<>();
    try {
      Collection<List<?>> alternativeNames = certificate.getSubjectAlternativeNames();
      if (alternativeNames != null) {
        // Each entry is a (type, value) pair. A few rare types have byte array values.
        for (List<?> alternativeName : alternativeNames) {
          if (alternativeName.get(1) instanceof String name) {
            names.add(name);
          }
        }
      }
    } catch (CertificateParsingException e) {
      LOG.warn(
          "failed to parse the alternative names of a certificate: subject={}",
          subject(certificate),
          e);
    }
    return names;
  }
}
