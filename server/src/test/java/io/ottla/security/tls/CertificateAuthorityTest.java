package io.ottla.security.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.disk.SystemDisk;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests certificate and key handling, with {@code openssl} as the reference implementation. */
@Tag("merge")
class CertificateAuthorityTest {
  @TempDir Path directory;

  private CertificateAuthority openAuthority() throws IOException {
    return CertificateAuthority.open(new SystemDisk(), directory);
  }

  private static String openssl(String[] arguments, String... extraArguments) throws Exception {
    return openssl(
        Stream.concat(Stream.of(arguments), Stream.of(extraArguments)).toArray(String[]::new));
  }

  private static String openssl(String... arguments) throws Exception {
    List<String> command = new java.util.ArrayList<>(List.of("openssl"));
    command.addAll(List.of(arguments));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    return process.waitFor() + " " + output;
  }

  @Test
  void reopenedAuthorityIssuesVerifiableCertificates() throws Exception {
    String caFile = openAuthority().certificate().toString();
    Path serverCertificate = openAuthority().issue("server", List.of("localhost", "127.0.0.1"));

    assertThat(
            openssl(
                "verify",
                "-CAfile",
                caFile,
                "-verify_hostname",
                "localhost",
                serverCertificate.toString()))
        .startsWith("0 ");
    assertThat(
            openssl(
                "verify",
                "-CAfile",
                caFile,
                "-verify_ip",
                "127.0.0.1",
                serverCertificate.toString()))
        .startsWith("0 ");
    assertThat(
            openssl(
                "verify",
                "-CAfile",
                caFile,
                "-verify_hostname",
                "other",
                serverCertificate.toString()))
        .doesNotStartWith("0 ");
    assertThat(openssl("pkey", "-noout", "-in", directory.resolve("server-key.pem").toString()))
        .startsWith("0 ");

    String server = serverCertificate.toString();
    String client = openAuthority().issueForClient("shop").toString();
    String[] verify = {"verify", "-CAfile", caFile, "-purpose"};
    assertThat(openssl(verify, "sslserver", server)).startsWith("0 ");
    assertThat(openssl(verify, "sslclient", server)).startsWith("0 ");
    assertThat(openssl(verify, "sslclient", client)).startsWith("0 ");
    assertThat(openssl(verify, "sslserver", client)).doesNotStartWith("0 ");
    assertThat(Pem.readCertificates(Path.of(client)).getFirst().getSubjectX500Principal())
        .hasToString("CN=shop");
  }

  @Test
  void expiredCertificateDoesNotReplaceValidOne() throws Exception {
    TestCertificates.copyTo(directory);
    CertifiedKey longLived =
        CertifiedKey.read(directory.resolve("server.pem"), directory.resolve("server-key.pem"));
    Path certificate = directory.resolve("short.pem");
    Path key = directory.resolve("short-key.pem");
    assertThat(
            openssl(
                "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=short -days 1"
                    .split(" "),
                "-out",
                certificate.toString(),
                "-keyout",
                key.toString()))
        .startsWith("0 ");
    CertifiedKey shortLived = CertifiedKey.read(certificate, key);
    Instant later = Instant.now().plus(Duration.ofDays(2));

    assertThatThrownBy(() -> shortLived.checkCanReplace(longLived, later))
        .hasMessageContaining("has expired");
    shortLived.checkCanReplace(longLived, Instant.now());
    longLived.checkCanReplace(shortLived, later);
    shortLived.checkCanReplace(null, later);
    assertThatThrownBy(
            () -> shortLived.checkCanReplace(longLived, Instant.now().minusSeconds(1_800)))
        .hasMessageContaining("not valid yet");
  }

  @Test
  void oldCopyDoesNotReplaceTheRenewedCertificate() throws Exception {
    TestCertificates.copyTo(directory);
    CertifiedKey old =
        CertifiedKey.read(directory.resolve("server.pem"), directory.resolve("server-key.pem"));
    Path certificate = directory.resolve("renewed.pem");
    Path key = directory.resolve("renewed-key.pem");
    String request =
        "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=new -days 900";
    assertThat(
            openssl(request.split(" "), "-out", certificate.toString(), "-keyout", key.toString()))
        .startsWith("0 ");
    CertifiedKey renewed = CertifiedKey.read(certificate, key);

    renewed.checkCanReplace(old, Instant.now());
    assertThatThrownBy(() -> old.checkCanReplace(renewed, Instant.now()))
        .hasMessageContaining("older than the one in use");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ecparam -genkey -name prime256v1",
        "ecparam -genkey -name secp384r1 -noout",
        "ecparam -genkey -name secp521r1",
        "genrsa -traditional"
      })
  void readsKeysGeneratedByOpenssl(String command) throws Exception {
    Path key = directory.resolve("key.pem");
    Path certificate = directory.resolve("cert.pem");
    assertThat(openssl(command.split(" "), "-out", key.toString())).startsWith("0 ");
    String[] request = "req -x509 -subj /CN=s -key".split(" ");
    assertThat(openssl(request, key.toString(), "-out", certificate.toString())).startsWith("0 ");

    // Also verifies a signature made with the key.
    CertifiedKey certifiedKey = CertifiedKey.read(certificate, key);

    assertThat(certifiedKey.key().getAlgorithm())
        .isEqualTo(command.startsWith("ec") ? "EC" : "RSA");
  }

  @Test
  void rejectsTruncatedKeyAndNamesFile() throws Exception {
    Path key = directory.resolve("key.pem");
    openssl("ecparam -genkey -name prime256v1 -outform DER -noout -out".split(" "), key.toString());
    byte[] keyBytes = Files.readAllBytes(key);

    for (int length = 0; length < keyBytes.length; length++) {
      String truncated = Base64.getEncoder().encodeToString(Arrays.copyOf(keyBytes, length));
      Files.writeString(
          key, "-----BEGIN EC PRIVATE KEY-----\n" + truncated + "\n-----END EC PRIVATE KEY-----\n");

      assertThatThrownBy(() -> Pem.readPrivateKey(key))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("key.pem");
    }
  }

  @Test
  void rejectsEncryptedKeyAndSuggestsConversionCommand() throws Exception {
    Path encryptedKey = directory.resolve("old.pem");
    assertThat(
            openssl(
                "genrsa -traditional -aes128 -passout pass:word -out".split(" "),
                encryptedKey.toString()))
        .startsWith("0 ");

    assertThatThrownBy(() -> Pem.readPrivateKey(encryptedKey))
        .hasMessageContaining("openssl pkcs8 -topk8");

    Path converted = directory.resolve("new.pem");
    openssl(
        "pkcs8 -topk8 -nocrypt -passin pass:word -in".split(" "),
        encryptedKey.toString(),
        "-out",
        converted.toString());
    assertThat(Pem.readPrivateKey(converted).getAlgorithm()).isEqualTo("RSA");
    assertThatThrownBy(() -> Pem.readCertificates(converted)).hasMessageContaining("certificate");
    assertThatThrownBy(() -> Pem.readPrivateKey(Files.writeString(directory.resolve("e"), "")))
        .hasMessageContaining("no private key");
  }
}
