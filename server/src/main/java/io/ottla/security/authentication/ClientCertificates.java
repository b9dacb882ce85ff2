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
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.security.auth.x500.X500Principal;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Knows callers by the certificates with which they connect. A certificate counts while it has not
 * expired and one of the present authorities vouches for it. Thread-safe.
 *
 * <p>The names in a certificate give rights: the whole subject ({@code CN=shop,O=Example}), its
 * common name ({@code shop}), and each alternative name. The rights of all names add up. A caller
 * without any listed name is known, but has no rights.
 */
public final class ClientCertificates {
  private static final Logger LOG = LoggerFactory.getLogger(ClientCertificates.class);

  private final ClientAuthorities authorities;
  private final Map<String, Permissions> rights;
  private final InstantSource clock;

  /**
   * The callers of certificates that were verified, so that not every request costs a signature. A
   * connection's certificate is always the same object, and is forgotten with its connection.
   */
  private final Cache<X509Certificate, Verified> verified =
      Caffeine.newBuilder().weakKeys().expireAfterWrite(Duration.ofMinutes(5)).build();

  private record Verified(X509ExtendedTrustManager by, Principal caller) {}

  /**
   * Creates an instance.
   *
   * @param rights the rights of each name. The parts of a subject may have spaces between them
   */
  public ClientCertificates(
      ClientAuthorities authorities, Map<String, Permissions> rights, InstantSource clock) {
    this.authorities = authorities;
    this.rights =
        rights.entrySet().stream()
            .collect(
                Collectors.toUnmodifiableMap(
                    each -> normalized(each.getKey()), Map.Entry::getValue, Permissions::and));
    this.clock = clock;
  }

  private static String normalized(String name) {
    try {
      return name.indexOf('=') < 0 ? name : new X500Principal(name).getName();
    } catch (IllegalArgumentException e) {
      return name; // it is no subject, but may be a URI
    }
  }

  /**
   * Returns the caller with these certificates; empty if they count no longer.
   *
   * @param chain the caller's own certificate, and those that lead to an authority
   */
  public Optional<Principal> authenticate(List<X509Certificate> chain) {
    X509Certificate own = chain.getFirst();
    Instant now = clock.instant();
    if (now.isBefore(own.getNotBefore().toInstant())
        || !now.isBefore(own.getNotAfter().toInstant())) {
      return Optional.empty();
    }
    return authorities.current().flatMap(judge -> verified(chain, judge)).map(Verified::caller);
  }

  private Optional<Verified> verified(List<X509Certificate> chain, X509ExtendedTrustManager judge) {
    X509Certificate own = chain.getFirst();
    Verified before = verified.getIfPresent(own);
    if (before != null && before.by().equals(judge)) {
      return Optional.of(before);
    }
    try {
      judge.checkClientTrusted(
          chain.toArray(new X509Certificate[0]), own.getPublicKey().getAlgorithm());
    } catch (CertificateException e) {
      LOG.debug("certificate refused: subject={}", subject(own), e);
      return Optional.empty();
    }
    Verified now = new Verified(judge, principal(own));
    verified.put(own, now);
    return Optional.of(now);
  }

  private Principal principal(X509Certificate certificate) {
    List<String> names = names(certificate);
    return new Principal(
        names.isEmpty() ? "a client without a name" : names.getFirst(),
        Permissions.ofNames(names, rights),
        RateLimits.NONE,
        "certificate-" + certificate.getSerialNumber().toString(16),
        Authentication.CERTIFICATE);
  }

  /** Returns the subject of a certificate, as it has to be written to give it rights (RFC 2253). */
  public static String subject(X509Certificate certificate) {
    return certificate.getSubjectX500Principal().getName();
  }

  /** Returns the names in a certificate: first its subject, which may be missing. */
  private static List<String> names(X509Certificate certificate) {
    String subject = subject(certificate);
    List<String> names = new ArrayList<>();
    if (!subject.isEmpty()) {
      names.add(subject);
    }
    try {
      for (Rdn part : new LdapName(subject).getRdns()) {
        if (part.getType().equalsIgnoreCase("CN") && part.getValue() instanceof String name) {
          names.add(name);
        }
      }
      Collection<List<?>> alternatives = certificate.getSubjectAlternativeNames();
      if (alternatives != null) {
        // Each has the number of its type and its value; some rare types have bytes.
        for (List<?> alternative : alternatives) {
          if (alternative.get(1) instanceof String name) {
            names.add(name);
          }
        }
      }
    } catch (InvalidNameException | CertificateParsingException e) {
      LOG.warn("not all names of a certificate can be read: subject={}", subject, e);
    }
    return names;
  }
}
