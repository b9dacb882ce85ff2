package io.ottla.security.tls;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.security.Principal;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TlsIdentityTest {
  @TempDir private Path directory;

  @BeforeEach
  void copyCertificates() throws IOException {
    TestCertificates.copyTo(directory);
  }

  @Test
  void handshakeThatSpansReloadGetsMatchingKeyAndCertificate() throws IOException {
    var keyManager = new TlsIdentity.ReloadableKeyManager();
    CertifiedKey original = read("server");
    keyManager.replace(original);
    String alias = keyManager.chooseServerAlias("EC", new Principal[0], null);
    assertThat(keyManager.getPrivateKey(alias)).isEqualTo(original.key());

    keyManager.replace(read("shop"));

    assertThat(keyManager.getCertificateChain(alias)).startsWith(original.certificate());
  }

  @Test
  void filesMayBeginWithAByteOrderMarkAndBeConcatenated() throws IOException {
    CertifiedKey original = read("server");
    for (String name : List.of("server.pem", "server-key.pem")) {
      Path file = directory.resolve(name);
      Files.writeString(file, ("\uFEFF" + Files.readString(file)).repeat(2));
    }

    assertThat(read("server").key()).isEqualTo(original.key());
    assertThat(Pem.readCertificates(directory.resolve("server.pem")))
        .filteredOn(original.certificate()::equals)
        .hasSize(2);
  }

  @Test
  void invalidOrPartlyReplacedFilesAreIgnoredUntilTheyMatch() throws IOException {
    Path certificate = directory.resolve("server.pem");
    Path key = directory.resolve("server-key.pem");
    try (TlsIdentity identity =
        TlsIdentity.load(
            new TlsFiles(certificate, key, Optional.empty(), Optional.empty()),
            ReloadListener.NONE)) {
      HostNames original = identity.names();

      overwrite(certificate, "no certificate");
      identity.poll();
      assertThat(identity.names()).isEqualTo(original);

      overwrite(certificate, Files.readString(directory.resolve("shop.pem")));
      identity.poll();
      assertThat(identity.names()).isEqualTo(original);

      overwrite(key, Files.readString(directory.resolve("shop-key.pem")));
      identity.poll();
      assertThat(identity.names()).isNotEqualTo(original);
    }
  }

  private CertifiedKey read(String name) throws IOException {
    return CertifiedKey.read(
        directory.resolve(name + ".pem"), directory.resolve(name + "-key.pem"));
  }

  /** Also advances the modification time, whose resolution may be too low for this test. */
  private static void overwrite(Path file, String text) throws IOException {
    FileTime later = FileTime.from(Files.getLastModifiedTime(file).toInstant().plusSeconds(1));
    Files.setLastModifiedTime(Files.writeString(file, text), later);
  }
}
