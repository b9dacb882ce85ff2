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
 * Who the client of a passed connection is, as the node says that it connected to. Immutable.
 *
 * <h2>Bytes</h2>
 *
 * <pre>{@code
 * address u8 length and bytes | port u16 | secure u8 | certificates u8, each i32 length and bytes
 * }</pre>
 */
@SuppressWarnings("ArrayRecordComponent")
record ClientInfo(InetSocketAddress end, boolean isSecure, Certificate[] certificates)
    implements PeerInfo {
  private static final int MOST_CERTIFICATE_BYTES = 64 * 1024;

  static ClientInfo of(PeerInfo client, boolean isSecure) throws IOException {
    if (!(client.address() instanceof InetSocketAddress address)) {
      throw new IOException("the client has no address");
    }
    return new ClientInfo(address, isSecure, client.tlsCertificates().orElse(new Certificate[0]));
  }

  void write(DataOutputStream out) throws IOException {
    byte[] bytes = end.getAddress().getAddress();
    out.writeByte(bytes.length);
    out.write(bytes);
    out.writeShort(end.getPort());
    out.writeBoolean(isSecure);
    out.writeByte(certificates.length);
    for (Certificate certificate : certificates) {
      try {
        byte[] encoded = certificate.getEncoded();
        out.writeInt(encoded.length);
        out.write(encoded);
      } catch (CertificateEncodingException e) {
        throw new IOException("the client's certificate cannot be passed on", e);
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
      if (length < 0 || length > MOST_CERTIFICATE_BYTES) {
        throw new IOException("a certificate of " + length + " bytes");
      }
      byte[] encoded = new byte[length];
      in.readFully(encoded);
      try {
        certificates[i] =
            CertificateFactory.getInstance("X.509")
                .generateCertificate(new ByteArrayInputStream(encoded));
      } catch (CertificateException e) {
        throw new IOException("not a certificate", e);
      }
    }
    return new ClientInfo(
        new InetSocketAddress(InetAddress.getByAddress(address), port), isSecure, certificates);
  }

  @Override
  public SocketAddress address() {
    return end;
  }

  @Override
  public String host() {
    return end.getHostString();
  }

  @Override
  public int port() {
    return end.getPort();
  }

  @Override
  public Optional<Principal> tlsPrincipal() {
    return certificates.length > 0 && certificates[0] instanceof X509Certificate own
        ? Optional.of(own.getSubjectX500Principal())
        : Optional.empty();
  }

  @Override
  public Optional<Certificate[]> tlsCertificates() {
    return certificates.length == 0 ? Optional.empty() : Optional.of(certificates.clone());
  }
}
