package io.ottla.client.wire;

import io.ottla.client.OttlaException;
import io.ottla.client.ServerAddress;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.CertPathBuilderException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/** Builds the client's TLS contexts and describes certificate validation failures. Stateless. */
final class Tls {
  private static final List<String> KEY_ALGORITHMS = List.of("EC", "RSA", "EdDSA");
  private static final Pattern PEM_PRIVATE_KEY =
      Pattern.compile("-----BEGIN PRIVATE KEY-----([^-]+)-----END PRIVATE KEY-----");
  private static final char[] NO_PASSWORD = {};

  private Tls() {}

  /**
   * Returns a context with the address's client and CA certificates, using the JVM's defaults where
   * they are not set.
   */
  static SSLContext context(ServerAddress server) {
    Path certificate = server.clientCertificate();
    Path key = server.clientKey();
    return context(
        certificate == null ? null : keyManagers(certificate, key == null ? certificate : key),
        server.certificates() == null ? null : trustManagers(server.certificates()));
  }

  private static SSLContext context(KeyManager @Nullable [] keys, TrustManager @Nullable [] trust) {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(keys, trust, null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e); // every JVM supports TLS
    }
  }

  /**
   * Returns a context without keys or trust anchors, for plain HTTP. It avoids loading the default
   * trust store, which takes 100 ms.
   */
  static SSLContext emptyContext() {
    return context(new KeyManager[0], new TrustManager[0]);
  }

  private static Certificate[] readCertificates(Path file)
      throws IOException, CertificateException {
    try (InputStream in = Files.newInputStream(file)) {
      var certificates = CertificateFactory.getInstance("X.509").generateCertificates(in);
      if (certificates.isEmpty()) {
        throw unusable("No certificate found in " + file + ".");
      }
      return certificates.toArray(new Certificate[0]);
    }
  }

  /**
   * Returns key managers that present the client certificate.
   *
   * @param certificate a PEM file with the certificate chain, leaf first
   * @param key a PEM file with the PKCS #8 private key; may be the same file
   * @throws OttlaException if a file is unreadable or invalid
   */
  private static KeyManager[] keyManagers(Path certificate, Path key) {
    try {
      Certificate[] chain = readCertificates(certificate);
      KeyStore store = KeyStore.getInstance("PKCS12");
      store.load(null, null);
      store.setKeyEntry("client", readPrivateKey(key), NO_PASSWORD, chain);
      KeyManagerFactory factory =
          KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      factory.init(store, NO_PASSWORD);
      return factory.getKeyManagers();
    } catch (IOException | GeneralSecurityException e) {
      throw unusable(
          "The certificate " + certificate + " cannot be used with " + key + ": " + e + ".");
    }
  }

  private static PrivateKey readPrivateKey(Path file) throws IOException, GeneralSecurityException {
    Matcher block = PEM_PRIVATE_KEY.matcher(Files.readString(file, StandardCharsets.ISO_8859_1));
    if (!block.find()) {
      throw unusable(
          "No PKCS #8 private key found in "
              + file
              + ". Specify the key file if it is separate, or convert a legacy key (openssl"
              + " pkcs8 -topk8 -nocrypt -in OLD -out NEW).");
    }
    byte[] encoded = Base64.getMimeDecoder().decode(block.group(1));
    for (String algorithm : KEY_ALGORITHMS) {
      try {
        return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(encoded));
      } catch (InvalidKeySpecException e) {
        // Try the next algorithm.
      }
    }
    throw unusable("The key in " + file + " is not an EC, RSA or EdDSA key.");
  }

  private static OttlaException unusable(String message) {
    return OttlaException.of("certificates_unusable", message);
  }

  /**
   * Returns trust managers for the certificates in a PEM file plus the JVM's default trust anchors.
   *
   * @throws OttlaException if the file is unreadable or contains no certificate
   */
  static TrustManager[] trustManagers(Path file) {
    try {
      KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      for (Certificate certificate : readCertificates(file)) {
        store.setCertificateEntry("named-" + store.size(), certificate);
      }
      for (X509Certificate certificate :
          ((X509TrustManager) trustManagersFor(null)[0]).getAcceptedIssuers()) {
        store.setCertificateEntry("usual-" + store.size(), certificate);
      }
      return trustManagersFor(store);
    } catch (IOException | GeneralSecurityException e) {
      String reason = e instanceof NoSuchFileException ? "no such file" : e.getMessage();
      throw unusable("Cannot read certificates from " + file + ": " + reason + ".");
    }
  }

  /**
   * Returns the JDK's trust managers for the store, or for the default trust store if it is null.
   */
  private static TrustManager[] trustManagersFor(@Nullable KeyStore store)
      throws GeneralSecurityException {
    TrustManagerFactory factory =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(store);
    return factory.getTrustManagers();
  }

  /**
   * Returns why the server's certificate was rejected, or empty if the failure has another cause.
   */
  static Optional<String> describeTrustFailure(Throwable failure) {
    if (findCause(failure, CertificateExpiredException.class).isPresent()) {
      return Optional.of("its certificate has expired");
    }
    if (findCause(failure, CertPathBuilderException.class).isPresent()) {
      return Optional.of(
          "its certificate is not signed by a trusted CA; specify a CA file, such as ca.pem,"
              + " with ServerAddress.withCertificates");
    }
    return findCause(failure, CertificateException.class)
        .map(error -> "its certificate failed validation (" + error.getMessage() + ")");
  }

  /** Returns the deepest cause of this type. */
  static <T extends Throwable> Optional<T> findCause(Throwable failure, Class<T> type) {
    Optional<T> found = Optional.empty();
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (type.isInstance(cause)) {
        found = Optional.of(type.cast(cause));
      }
    }
    return found;
  }
}
