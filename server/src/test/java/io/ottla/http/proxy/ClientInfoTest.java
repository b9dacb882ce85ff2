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
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClientInfoTest {
  @TempDir private Path directory;

  private static byte[] written(ClientInfo info) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    info.write(new DataOutputStream(bytes));
    return bytes.toByteArray();
  }

  private static ClientInfo read(byte[] bytes) throws IOException {
    return ClientInfo.read(new DataInputStream(new ByteArrayInputStream(bytes)));
  }

  @Test
  void theLeadingNodeSeesTheClientsAddressAndCertificate() throws Exception {
    Path file = TestCertificates.copyTo(directory).certificate().resolveSibling("shop.pem");
    Certificate own;
    try (var in = Files.newInputStream(file)) {
      own = CertificateFactory.getInstance("X.509").generateCertificate(in);
    }
    InetSocketAddress end = new InetSocketAddress(InetAddress.ofLiteral("2001:db8::7"), 65_000);

    ClientInfo seen = read(written(new ClientInfo(end, true, new Certificate[] {own})));

    assertThat(seen.address()).isEqualTo(end);
    assertThat(seen.isSecure()).isTrue();
    assertThat(seen.tlsCertificates().orElseThrow()).containsExactly(own);
    assertThat(seen.tlsPrincipal().orElseThrow().getName()).contains("shop");
  }

  @Test
  void halfOfItIsRefused() throws IOException {
    byte[] whole =
        written(
            new ClientInfo(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 80),
                false,
                new Certificate[0]));

    for (int length = 0; length < whole.length; length++) {
      byte[] half = Arrays.copyOf(whole, length);
      assertThatThrownBy(() -> read(half)).isInstanceOf(EOFException.class);
    }
  }

  @Test
  void aCertificateOfAnySizeIsNotBelieved() throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(bytes);
    out.writeByte(4);
    out.writeInt(0x7f000001);
    out.writeShort(80);
    out.writeBoolean(true);
    out.writeByte(1);
    out.writeInt(Integer.MAX_VALUE);

    assertThatThrownBy(() -> read(bytes.toByteArray()))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("2147483647 bytes");
  }
}
