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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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

  /** Returns whether a time is within the leaf certificate's period of validity. */
  public boolean isValidAt(Instant time) {
    return !time.isBefore(validFrom()) && !time.isAfter(expiresAt());
  }

  private Instant validFrom() {
    return certificate().getNotBefore().toInstant();
  }

  /** Returns the subject and the expiration time, for the logs. */
  public Map<String, String> describe() {
    Map<String, String> fields = new LinkedHashMap<>();
    fields.put("subject", certificate().getSubjectX500Principal().toString());
    fields.put("expires_at", expiresAt().toString());
    return fields;
  }

  /**
   * Checks that this key may replace the one in use. Any key may replace one that is not valid.
   *
   * @param current the key in use, or null if there is none yet
   * @throws IOException if this certificate is not valid now, or both begins and ends earlier than
   *     the current one, as an old copy does
   */
  public void checkCanReplace(@Nullable CertifiedKey current, Instant now) throws IOException {
    if (current == null || !current.isValidAt(now)) {
      return;
    }
    if (!isValidAt(now)) {
      throw new IOException(
          "the certificate %s: validFrom=%s expiresAt=%s"
              .formatted(
                  now.isAfter(expiresAt()) ? "has expired" : "is not valid yet",
                  validFrom(),
                  expiresAt()));
    }
    if (validFrom().isBefore(current.validFrom()) && expiresAt().isBefore(current.expiresAt())) {
      throw new IOException(
          "the certificate is older than the one in use; restart the server to use it: validFrom="
              + validFrom());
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
