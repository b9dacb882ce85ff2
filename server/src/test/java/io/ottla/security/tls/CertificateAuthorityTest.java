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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The judge is {@code openssl}. */
class CertificateAuthorityTest {
  @TempDir Path directory;

  private CertificateAuthority open() throws IOException {
    return CertificateAuthority.open(new SystemDisk(), directory);
  }

  private static String openssl(String[] first, String... more) throws Exception {
    return openssl(Stream.concat(Stream.of(first), Stream.of(more)).toArray(String[]::new));
  }

  private static String openssl(String... arguments) throws Exception {
    List<String> command = new java.util.ArrayList<>(List.of("openssl"));
    command.addAll(List.of(arguments));
    Process running = new ProcessBuilder(command).redirectErrorStream(true).start();
    String said = new String(running.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    return running.waitFor() + " " + said;
  }

  @Test
  void itVouchesForWhatItIssuesAlsoAfterAnotherOpening() throws Exception {
    String authority = open().certificate().toString();
    Path server = open().issue("server", List.of("localhost", "127.0.0.1"));

    assertThat(
            openssl(
                "verify", "-CAfile", authority, "-verify_hostname", "localhost", server.toString()))
        .startsWith("0 ");
    assertThat(
            openssl("verify", "-CAfile", authority, "-verify_ip", "127.0.0.1", server.toString()))
        .startsWith("0 ");
    assertThat(
            openssl("verify", "-CAfile", authority, "-verify_hostname", "other", server.toString()))
        .doesNotStartWith("0 ");
    assertThat(openssl("pkey", "-noout", "-in", directory.resolve("server-key.pem").toString()))
        .startsWith("0 ");
  }

  @Test
  void anExpiredCertificateDoesNotReplaceOneThatStillCounts() throws Exception {
    CertifiedKey lasting =
        CertifiedKey.read(open().issue("s", List.of()), directory.resolve("s-key.pem"));
    Path file = directory.resolve("short.pem");
    Path key = directory.resolve("short-key.pem");
    assertThat(
            openssl(
                "req -x509 -newkey rsa:2048 -nodes -subj /CN=short -days 1".split(" "),
                "-out",
                file.toString(),
                "-keyout",
                key.toString()))
        .startsWith("0 ");
    CertifiedKey brief = CertifiedKey.read(file, key);
    Instant later = Instant.now().plus(Duration.ofDays(2));

    assertThatThrownBy(() -> brief.requireNoWorseThan(lasting, later))
        .hasMessageContaining("has expired");
    brief.requireNoWorseThan(lasting, Instant.now());
    lasting.requireNoWorseThan(brief, later);
    brief.requireNoWorseThan(null, later);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ecparam -genkey -name prime256v1",
        "ecparam -genkey -name secp384r1 -noout",
        "ecparam -genkey -name secp521r1",
        "genrsa -traditional"
      })
  void keysAreReadAsOpensslWritesThem(String command) throws Exception {
    Path key = directory.resolve("key.pem");
    Path file = directory.resolve("cert.pem");
    assertThat(openssl(command.split(" "), "-out", key.toString())).startsWith("0 ");
    String[] request = "req -x509 -subj /CN=s -key".split(" ");
    assertThat(openssl(request, key.toString(), "-out", file.toString())).startsWith("0 ");

    CertifiedKey read = CertifiedKey.read(file, key); // checks a signature of the key

    assertThat(read.key().getAlgorithm()).isEqualTo(command.startsWith("ec") ? "EC" : "RSA");
  }

  @Test
  void aKeyThatIsCutOffIsRefusedByItsName() throws Exception {
    Path key = directory.resolve("key.pem");
    openssl("ecparam -genkey -name prime256v1 -outform DER -noout -out".split(" "), key.toString());
    byte[] whole = Files.readAllBytes(key);

    for (int length = 0; length < whole.length; length++) {
      String cut = Base64.getEncoder().encodeToString(Arrays.copyOf(whole, length));
      Files.writeString(
          key, "-----BEGIN EC PRIVATE KEY-----\n" + cut + "\n-----END EC PRIVATE KEY-----\n");

      assertThatThrownBy(() -> Pem.privateKey(key))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("key.pem");
    }
  }

  @Test
  void keysWithAPasswordAreRefusedWithTheWayOut() throws Exception {
    Path old = directory.resolve("old.pem");
    assertThat(
            openssl(
                "genrsa -traditional -aes128 -passout pass:word -out".split(" "), old.toString()))
        .startsWith("0 ");

    assertThatThrownBy(() -> Pem.privateKey(old)).hasMessageContaining("openssl pkcs8 -topk8");

    Path converted = directory.resolve("new.pem");
    openssl(
        "pkcs8 -topk8 -nocrypt -passin pass:word -in".split(" "),
        old.toString(),
        "-out",
        converted.toString());
    assertThat(Pem.privateKey(converted).getAlgorithm()).isEqualTo("RSA");
    assertThatThrownBy(() -> Pem.certificates(converted)).hasMessageContaining("certificate");
    assertThatThrownBy(() -> Pem.privateKey(Files.writeString(directory.resolve("e"), "")))
        .hasMessageContaining("no private key");
  }
}
