package io.ottla.security.authentication;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.security.authorization.Permissions;
import io.ottla.security.tls.CertificateAuthority;
import io.ottla.security.tls.ClientAuthorities;
import io.ottla.security.tls.Pem;
import io.ottla.security.tls.TestCertificates;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClientCertificatesTest {
  private static final Permissions PRODUCE = Permissions.parse("produce:orders");
  private static final Permissions DESCRIBE = Permissions.parse("describe:*");

  @TempDir private Path directory;

  private volatile Instant now = Instant.now();

  private final InstantSource clock = () -> now;
  private final ClientAuthorities authorities = new ClientAuthorities();
  private CertificateAuthority authority;

  @BeforeEach
  void trustAuthority() throws IOException {
    authority = TestCertificates.copyTo(directory.resolve("a"));
    authorities.replace(Pem.readCertificates(authority.certificate()));
  }

  private ClientCertificates authenticator(Map<String, Permissions> permissions) {
    return new ClientCertificates(authorities, permissions, RateLimits.NONE, clock);
  }

  @Test
  void grantsPermissionsOfEveryNameInCertificate() throws IOException {
    List<X509Certificate> chain =
        Pem.readCertificates(
            TestCertificates.issue(authority, "shop", List.of("shop.example.org", "10.0.0.9")));

    assertThat(
            authenticator(Map.of("shop", PRODUCE))
                .authenticate(chain)
                .orElseThrow()
                .permissions()
                .grants())
        .isEqualTo(PRODUCE.grants());
    assertThat(
            authenticator(Map.of("CN = shop", PRODUCE))
                .authenticate(chain)
                .orElseThrow()
                .permissions()
                .grants())
        .isEqualTo(PRODUCE.grants());
    assertThat(
            authenticator(Map.of("shop.example.org", PRODUCE, "10.0.0.9", DESCRIBE))
                .authenticate(chain)
                .orElseThrow()
                .permissions()
                .grants())
        .hasSize(2);
  }

  @Test
  void alternativeNamesWithPermissionsDistinguishOwners() throws IOException {
    List<X509Certificate> chain =
        Pem.readCertificates(
            TestCertificates.issue(authority, "shop", List.of("a.example.org", "b.example.org")));

    Principal principal =
        authenticator(Map.of("shop", DESCRIBE, "b.example.org", PRODUCE))
            .authenticate(chain)
            .orElseThrow();

    assertThat(principal.permissions().owner().id()).isEqualTo("certificate:CN=shop;b.example.org");
  }

  @Test
  void unlistedSubjectIsAuthenticatedWithoutPermissions() throws IOException {
    List<X509Certificate> chain =
        Pem.readCertificates(TestCertificates.issueForClient(authority, "stranger"));

    Principal principal = authenticator(Map.of("shop", PRODUCE)).authenticate(chain).orElseThrow();

    assertThat(principal.name()).isEqualTo("CN=stranger");
    assertThat(principal.permissions().isEmpty()).isTrue();
  }

  @Test
  void rejectsCachedCertificateOutsideItsValidityPeriod() throws IOException {
    List<X509Certificate> chain =
        Pem.readCertificates(authority.certificate().resolveSibling("shop.pem"));
    ClientCertificates certificates = authenticator(Map.of("shop", PRODUCE));
    assertThat(certificates.authenticate(chain)).isPresent();

    now = chain.getFirst().getNotAfter().toInstant();
    assertThat(certificates.authenticate(chain)).isEmpty();

    now = chain.getFirst().getNotBefore().toInstant().minus(Duration.ofSeconds(1));
    assertThat(certificates.authenticate(chain)).isEmpty();
  }

  @Test
  void rejectsCertificateAfterItsAuthorityIsRemoved() throws IOException {
    List<X509Certificate> chain =
        Pem.readCertificates(authority.certificate().resolveSibling("shop.pem"));
    ClientCertificates certificates = authenticator(Map.of("shop", PRODUCE));
    assertThat(certificates.authenticate(chain)).isPresent();

    authorities.replace(
        Pem.readCertificates(
            TestCertificates.createAuthority(directory.resolve("b")).certificate()));
    assertThat(certificates.authenticate(chain)).isEmpty();

    authorities.replace(Pem.readCertificates(authority.certificate()));
    assertThat(certificates.authenticate(chain)).isPresent();
  }
}
