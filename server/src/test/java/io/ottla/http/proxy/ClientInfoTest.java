package io.ottla.http.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.security.tls.TestCertificates;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClientInfoTest {
  @TempDir private Path directory;

  private static byte[] serialize(ClientInfo info) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    info.write(new DataOutputStream(bytes));
    return bytes.toByteArray();
  }

  private static ClientInfo deserialize(byte[] bytes) throws IOException {
    return ClientInfo.read(new DataInputStream(new ByteArrayInputStream(bytes)));
  }

  @Test
  void clientAddressAndCertificateSurviveSerialization() throws Exception {
    Path file = TestCertificates.copyTo(directory).certificate().resolveSibling("shop.pem");
    X509Certificate certificate;
    try (var in = Files.newInputStream(file)) {
      certificate =
          (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in);
    }
    InetSocketAddress address = new InetSocketAddress(InetAddress.ofLiteral("2001:db8::7"), 65_000);

    ClientInfo decoded = deserialize(serialize(new ClientInfo(address, List.of(certificate))));

    assertThat(decoded.address()).isEqualTo(address);
    assertThat(decoded.certificates()).containsExactly(certificate);
  }

  @Test
  void rejectsTruncatedInput() throws IOException {
    byte[] serialized =
        serialize(
            new ClientInfo(new InetSocketAddress(InetAddress.getLoopbackAddress(), 80), List.of()));

    for (int length = 0; length < serialized.length; length++) {
      byte[] truncated = Arrays.copyOf(serialized, length);
      assertThatThrownBy(() -> deserialize(truncated)).isInstanceOf(EOFException.class);
    }
  }

  @Test
  void rejectsOversizedCertificateLength() throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(bytes);
    out.writeByte(4);
    out.writeInt(0x7f000001);
    out.writeShort(80);
    out.writeByte(1);
    out.writeInt(Integer.MAX_VALUE);

    assertThatThrownBy(() -> deserialize(bytes.toByteArray()))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("2147483647 bytes");
  }
}
