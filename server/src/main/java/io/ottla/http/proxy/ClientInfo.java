package io.ottla.http.proxy;

import io.helidon.common.socket.PeerInfo;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.security.Principal;
import java.security.cert.Certificate;
import java.security.cert.CertificateEncodingException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.Optional;

/**
 * The original client of a forwarded connection, as reported by the forwarding node. Immutable.
 *
 * <h2>Wire format</h2>
 *
 * <pre>{@code
 * address u8 length and bytes | port u16 | secure u8 | certificates u8, each i32 length and bytes
 * }</pre>
 */
@SuppressWarnings("ArrayRecordComponent")
record ClientInfo(InetSocketAddress remoteAddress, boolean isSecure, Certificate[] certificates)
    implements PeerInfo {
  private static final int MAX_CERTIFICATE_BYTES = 64 * 1024;

  static ClientInfo of(PeerInfo client, boolean isSecure) throws IOException {
    if (!(client.address() instanceof InetSocketAddress address)) {
      throw new IOException("client has no IP address");
    }
    return new ClientInfo(address, isSecure, client.tlsCertificates().orElse(new Certificate[0]));
  }

  void write(DataOutputStream out) throws IOException {
    byte[] bytes = remoteAddress.getAddress().getAddress();
    out.writeByte(bytes.length);
    out.write(bytes);
    out.writeShort(remoteAddress.getPort());
    out.writeBoolean(isSecure);
    out.writeByte(certificates.length);
    for (Certificate certificate : certificates) {
      try {
        byte[] encoded = certificate.getEncoded();
        out.writeInt(encoded.length);
        out.write(encoded);
      } catch (CertificateEncodingException e) {
        throw new IOException("cannot encode the client certificate for forwarding", e);
      }
    }
  }

  static ClientInfo read(DataInputStream in) throws IOException {
    byte[] address = new byte[in.readUnsignedByte()];
    in.readFully(address);
    int port = in.readUnsignedShort();
    boolean isSecure = in.readBoolean();
    Certificate[] certificates = new Certificate[in.readUnsignedByte()];
    for (int i = 0; i < certificates.length; i++) {
      int length = in.readInt();
      if (length < 0 || length > MAX_CERTIFICATE_BYTES) {
        throw new IOException("invalid certificate length: " + length + " bytes");
      }
      byte[] encoded = new byte[length];
      in.readFully(encoded);
      try {
        certificates[i] =
            CertificateFactory.getInstance("X.509")
                .generateCertificate(new ByteArrayInputStream(encoded));
      } catch (CertificateException e) {
        throw new IOException("invalid client certificate", e);
      }
    }
    return new ClientInfo(
        new InetSocketAddress(InetAddress.getByAddress(address), port), isSecure, certificates);
  }

  @Override
  public SocketAddress address() {
    return remoteAddress;
  }

  @Override
  public String host() {
    return remoteAddress.getHostString();
  }

  @Override
  public int port() {
    return remoteAddress.getPort();
  }

  @Override
  public Optional<Principal> tlsPrincipal() {
    return certificates.length > 0 && certificates[0] instanceof X509Certificate leaf
        ? Optional.of(leaf.getSubjectX500Principal())
        : Optional.empty();
  }

  @Override
  public Optional<Certificate[]> tlsCertificates() {
    return certificates.length == 0 ? Optional.empty() : Optional.of(certificates.clone());
  }
}
