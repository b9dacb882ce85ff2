package io.ottla.storage.bucket;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.util.Optional;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;

/**
 * A PEM file of the CA certificates that are trusted for S3, instead of the JVM's trust store.
 * Immutable. It is never named by a {@link BucketUrl}, which may come from a client.
 */
record CaBundle(Path file) {
  /** The environment variable of Amazon's CLI, which its SDK for Java does not read. */
  static final String VARIABLE = "AWS_CA_BUNDLE";

  /** Returns the file that {@link #VARIABLE} names, or empty if that is unset or empty. */
  static Optional<CaBundle> fromEnvironment() {
    return Optional.ofNullable(System.getenv(VARIABLE))
        .filter(name -> !name.isEmpty())
        .map(name -> new CaBundle(Path.of(name)));
  }

  /**
   * Reads the file.
   *
   * @throws BucketException if it cannot be read, or has no certificates
   */
  TrustManager[] readTrustManagers() throws BucketException {
    try (InputStream in = Files.newInputStream(file)) {
      KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      for (Certificate ca : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
        store.setCertificateEntry("authority-" + store.size(), ca);
      }
      if (store.size() == 0) {
        throw new CertificateException("the file is empty");
      }
      TrustManagerFactory factory =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      factory.init(store);
      return factory.getTrustManagers();
    } catch (IOException | GeneralSecurityException e) {
      throw new BucketException(
          "%s must name a readable file of PEM certificates, which %s is not"
              .formatted(VARIABLE, file),
          e);
    }
  }
}
