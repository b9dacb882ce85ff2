package io.ottla.security.tls;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.SignatureException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A private key and its certificate chain. The first certificate is the leaf, which matches the
 * key. Immutable.
 */
public record CertifiedKey(List<X509Certificate> certificates, PrivateKey key) {
  public CertifiedKey {
    certificates = List.copyOf(certificates);
  }

  /**
   * Reads a certificate chain and its private key from PEM files.
   *
   * @throws IOException if a file is unreadable or malformed, or the key does not match the first
   *     certificate
   */
  public static CertifiedKey read(Path certificateFile, Path keyFile) throws IOException {
    CertifiedKey certifiedKey =
        new CertifiedKey(Pem.readCertificates(certificateFile), Pem.readPrivateKey(keyFile));
    if (!certifiedKey.keyMatchesCertificate()) {
      throw new IOException(
          "the private key does not match the certificate of "
              + certifiedKey.certificate().getSubjectX500Principal());
    }
    return certifiedKey;
  }

  /** Returns the leaf certificate. */
  public X509Certificate certificate() {
    return certificates.getFirst();
  }

  /** Returns the expiration time of the leaf certificate. */
  public Instant expiresAt() {
    return certificate().getNotAfter().toInstant();
  }

  /**
   * Checks that switching to this key would not replace a valid certificate with an expired one.
   *
   * @param current the key in use, or null if there is none yet
   * @throws IOException if this certificate has expired and the current one has not
   */
  public void checkCanReplace(@Nullable CertifiedKey current, Instant now) throws IOException {
    if (current != null && expiresAt().isBefore(now) && !current.expiresAt().isBefore(now)) {
      throw new IOException("the certificate has expired: expiresAt=" + expiresAt());
    }
  }

  private boolean keyMatchesCertificate() throws IOException {
    byte[] sample = {1, 2, 3, 4};
    String algorithm =
        switch (key.getAlgorithm()) {
          case "RSA" -> "SHA256withRSA";
          case "EC" -> "SHA256withECDSA";
          default -> key.getAlgorithm();
        };
    try {
      Signature signature = Signature.getInstance(algorithm);
      signature.initSign(key);
      signature.update(sample);
      byte[] signatureBytes = signature.sign();
      signature.initVerify(certificate().getPublicKey());
      signature.update(sample);
      return signature.verify(signatureBytes);
    } catch (InvalidKeyException | SignatureException e) {
      return false;
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot use the private key: " + e.getMessage(), e);
    }
  }
}
