package io.ottla.storage.bucket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.security.tls.Pem;
import io.ottla.security.tls.TestCertificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how the file is read. {@link MinioStoreTest} uses it for connections. */
class CaBundleTest {
  @TempDir private Path directory;

  @Test
  void trustsExactlyTheAuthoritiesInTheFile() throws IOException {
    Path first = TestCertificates.createAuthority(directory.resolve("first")).certificate();
    Path second = TestCertificates.createAuthority(directory.resolve("second")).certificate();
    Path file =
        Files.writeString(
            directory.resolve("bundle.pem"),
            "# A comment\n" + Files.readString(first) + Files.readString(second));

    var trustManager = (X509TrustManager) new CaBundle(file).readTrustManagers()[0];

    assertThat(trustManager.getAcceptedIssuers())
        .containsExactlyInAnyOrder(
            Pem.readCertificates(first).getFirst(), Pem.readCertificates(second).getFirst());
  }

  @Test
  void fileWithoutCertificatesIsAnErrorThatNamesTheVariable() throws IOException {
    for (Path file :
        List.of(
            directory.resolve("missing"),
            Files.writeString(directory.resolve("empty"), ""),
            Files.writeString(directory.resolve("text"), "a secret"))) {
      assertThatThrownBy(() -> new CaBundle(file).readTrustManagers())
          .isExactlyInstanceOf(BucketException.class)
          .hasMessageContainingAll("AWS_CA_BUNDLE", file.toString());
    }
  }
}
