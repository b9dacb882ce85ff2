package io.ottla.security.tls;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.List;

/**
 * Checks that the CAs for clients are not trusted between nodes, where any certificate of a trusted
 * CA has full access. Stateless.
 */
public final class SeparateAuthorities {
  private SeparateAuthorities() {}

  /**
   * Compares two PEM files. A longer chain between them is not detected, unless one of the files
   * has its intermediate certificates.
   *
   * @throws IOException if a CA for clients has the key of a CA for nodes or was issued by one, or
   *     if a file cannot be read
   */
  public static void require(Path clientFile, Path nodeFile) throws IOException {
    List<X509Certificate> nodeAuthorities = Pem.readCertificates(nodeFile);
    for (X509Certificate client : Pem.readCertificates(clientFile)) {
      if (nodeAuthorities.stream().anyMatch(node -> isTrustedBy(node, client))) {
        throw new IOException(
            ("clients could act as nodes, because their CA %s in %s is also trusted by %s: create"
                 + " the nodes' certificates with a separate CA (see docs/operations/machines.md)")
                .formatted(client.getSubjectX500Principal(), clientFile, nodeFile));
      }
    }
  }

  private static boolean isTrustedBy(X509Certificate authority, X509Certificate certificate) {
    try {
      certificate.verify(authority.getPublicKey());
      return true;
    } catch (GeneralSecurityException e) {
      return certificate.getPublicKey().equals(authority.getPublicKey());
    }
  }
}
