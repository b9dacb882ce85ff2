package io.ottla.security.authentication;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.SystemDisk;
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

  /** All tests share the authority here, which the first of them makes. */
  @TempDir private static Path directory;

  /** Later than the moment at which the certificates are made. */
  private volatile Instant now = Instant.now().plusSeconds(600);

  private final InstantSource clock = () -> now;
  private final ClientAuthorities authorities = new ClientAuthorities();
  private CertificateAuthority authority;

  @BeforeEach
  void open() throws IOException {
    authority = TestCertificates.copyTo(directory.resolve("a"));
    authorities.replace(Pem.certificates(authority.certificate()));
  }

  private CertificateAuthority authority(String name) throws IOException {
    return CertificateAuthority.open(new SystemDisk(), directory.resolve(name));
  }

  private ClientCertificates with(Map<String, Permissions> rights) {
    return new ClientCertificates(authorities, rights, clock);
  }

  @Test
  void eachNameInACertificateGivesItsRights() throws IOException {
    List<X509Certificate> chain =
        Pem.certificates(authority.issue("shop", List.of("shop.example.org", "10.0.0.9")));

    assertThat(with(Map.of("shop", PRODUCE)).authenticate(chain).orElseThrow().rights())
        .isEqualTo(PRODUCE);
    assertThat(with(Map.of("CN = shop", PRODUCE)).authenticate(chain).orElseThrow().rights())
        .isEqualTo(PRODUCE);
    assertThat(
            with(Map.of("shop.example.org", PRODUCE, "10.0.0.9", DESCRIBE))
                .authenticate(chain)
                .orElseThrow()
                .rights()
                .grants())
        .hasSize(2);
  }

  @Test
  void whoIsNotListedIsKnownWithoutRights() throws IOException {
    List<X509Certificate> chain = Pem.certificates(authority.issueForClient("stranger"));

    Principal stranger = with(Map.of("shop", PRODUCE)).authenticate(chain).orElseThrow();

    assertThat(stranger.name()).isEqualTo("CN=stranger");
    assertThat(stranger.rights()).isEqualTo(Permissions.NONE);
  }

  @Test
  void anExpiredCertificateIsOutAlsoOnceItWasKnown() throws IOException {
    List<X509Certificate> chain =
        Pem.certificates(authority.certificate().resolveSibling("shop.pem"));
    ClientCertificates certificates = with(Map.of("shop", PRODUCE));
    assertThat(certificates.authenticate(chain)).isPresent();

    now = chain.getFirst().getNotAfter().toInstant();
    assertThat(certificates.authenticate(chain)).isEmpty();

    now = chain.getFirst().getNotBefore().toInstant().minus(Duration.ofSeconds(1));
    assertThat(certificates.authenticate(chain)).isEmpty();
  }

  @Test
  void aCertificateIsOutWithItsAuthority() throws IOException {
    List<X509Certificate> chain =
        Pem.certificates(authority.certificate().resolveSibling("shop.pem"));
    ClientCertificates certificates = with(Map.of("shop", PRODUCE));
    assertThat(certificates.authenticate(chain)).isPresent();

    authorities.replace(Pem.certificates(authority("b").certificate()));
    assertThat(certificates.authenticate(chain)).isEmpty();

    authorities.replace(Pem.certificates(authority.certificate()));
    assertThat(certificates.authenticate(chain)).isPresent();
  }
}
