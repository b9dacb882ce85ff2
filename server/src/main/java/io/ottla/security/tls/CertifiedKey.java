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
 * A private key and its certificates, the owner's own first. The key belongs to that certificate.
 * Immutable.
 */
public record CertifiedKey(List<X509Certificate> certificates, PrivateKey key) {
  public CertifiedKey {
    certificates = List.copyOf(certificates);
  }

  /**
   * Reads a certificate and its key from PEM files.
   *
   * @throws IOException if a file is not right, or if the key is not that of the first certificate
   */
  public static CertifiedKey read(Path certificate, Path key) throws IOException {
    CertifiedKey read = new CertifiedKey(Pem.certificates(certificate), Pem.privateKey(key));
    if (!read.fits()) {
      throw new IOException(
          "the private key does not belong to the certificate of "
              + read.certificate().getSubjectX500Principal());
    }
    return read;
  }

  /** The owner's own certificate. */
  public X509Certificate certificate() {
    return certificates.getFirst();
  }

  /** The end of the time in which the owner's certificate counts. */
  public Instant until() {
    return certificate().getNotAfter().toInstant();
  }

  /**
   * Checks that this pair may take the place of another one.
   *
   * @param present the pair until now; null if this is the first one
   * @throws IOException if this certificate has expired, and the present one has not
   */
  public void requireNoWorseThan(@Nullable CertifiedKey present, Instant now) throws IOException {
    if (present != null && until().isBefore(now) && !present.until().isBefore(now)) {
      throw new IOException("the certificate has expired: until=" + until());
    }
  }

  private boolean fits() throws IOException {
    byte[] proof = {1, 2, 3, 4};
    String algorithm =
        switch (key.getAlgorithm()) {
          case "RSA" -> "SHA256withRSA";
          case "EC" -> "SHA256withECDSA";
          default -> key.getAlgorithm();
        };
    try {
      Signature signature = Signature.getInstance(algorithm);
      signature.initSign(key);
      signature.update(proof);
      byte[] signed = signature.sign();
      signature.initVerify(certificate().getPublicKey());
      signature.update(proof);
      return signature.verify(signed);
    } catch (InvalidKeyException | SignatureException e) {
      return false;
    } catch (GeneralSecurityException e) {
      throw new IOException("the private key cannot be used: " + e.getMessage(), e);
    }
  }
}
