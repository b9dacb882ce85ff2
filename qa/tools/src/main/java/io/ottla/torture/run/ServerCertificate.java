package io.ottla.torture.run;

import io.ottla.platform.disk.SystemDisk;
import io.ottla.security.tls.CertificateAuthority;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.List;

/** The PEM files with which the server under test serves TLS on the loopback address. Immutable. */
public record ServerCertificate(Path certificate, Path key) {
  private static final String TRUST_STORE_PASSWORD = "public";

  /**
   * Issues a certificate in the directory, and makes its CA the only one that this process trusts.
   * Must be called before the process first uses TLS.
   */
  public static ServerCertificate issueAndTrust(Path directory) throws IOException {
    CertificateAuthority authority = CertificateAuthority.open(new SystemDisk(), directory);
    Path trustStore = directory.resolve("trusted.p12");
    try (InputStream in = Files.newInputStream(authority.certificate());
        OutputStream out = Files.newOutputStream(trustStore)) {
      KeyStore store = KeyStore.getInstance("PKCS12");
      store.load(null, null);
      store.setCertificateEntry(
          "ca", CertificateFactory.getInstance("X.509").generateCertificate(in));
      store.store(out, TRUST_STORE_PASSWORD.toCharArray());
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot write the trust store", e);
    }
    System.setProperty("javax.net.ssl.trustStore", trustStore.toString());
    System.setProperty("javax.net.ssl.trustStorePassword", TRUST_STORE_PASSWORD);
    return new ServerCertificate(
        authority.issue("server", List.of("127.0.0.1", "localhost")),
        directory.resolve("server-key.pem"));
  }
}
