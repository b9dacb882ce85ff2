package io.ottla.http.proxy;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.cert.CertificateEncodingException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;

/**
 * The original client of a forwarded connection, as reported by the forwarding node. Immutable.
 *
 * <h2>Wire format</h2>
 *
 * <pre>{@code
 * address u8 length and bytes | port u16 | certificates u8, each i32 length and bytes
 * }</pre>
 */
record ClientInfo(InetSocketAddress address, List<X509Certificate> certificates) {
  private static final int MAX_CERTIFICATE_BYTES = 64 * 1024;

  void write(DataOutputStream out) throws IOException {
    byte[] bytes = address.getAddress().getAddress();
    out.writeByte(bytes.length);
    out.write(bytes);
    out.writeShort(address.getPort());
    out.writeByte(certificates.size());
    for (X509Certificate certificate : certificates) {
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
    int count = in.readUnsignedByte();
    List<X509Certificate> certificates = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      int length = in.readInt();
      if (length < 0 || length > MAX_CERTIFICATE_BYTES) {
        throw new IOException("invalid certificate length: " + length + " bytes");
      }
      byte[] encoded = new byte[length];
      in.readFully(encoded);
      try {
        certificates.add(
            (X509Certificate)
                CertificateFactory.getInstance("X.509")
                    .generateCertificate(new ByteArrayInputStream(encoded)));
      } catch (CertificateException e) {
        throw new IOException("invalid client certificate", e);
      }
    }
    return new ClientInfo(
        new InetSocketAddress(InetAddress.getByAddress(address), port), List.copyOf(certificates));
  }
}
