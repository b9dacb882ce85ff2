package io.ottla.client.wire;

import io.ottla.client.OttlaException;
import io.ottla.client.ServerAddress;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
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

/** The certificates that a client shows and trusts, and its reasons to refuse one. Stateless. */
final class Tls {
  private static final List<String> TYPES = List.of("EC", "RSA", "EdDSA");
  private static final Pattern KEY =
      Pattern.compile("-----BEGIN PRIVATE KEY-----([^-]+)-----END PRIVATE KEY-----");
  private static final char[] NO_PASSWORD = {};

  private Tls() {}

  /** Returns a context with the address's own certificates; where it has none, the usual ones. */
  static SSLContext context(ServerAddress server) {
    Path shown = server.clientCertificate();
    Path key = server.clientKey();
    return context(
        shown == null ? null : keys(shown, key == null ? shown : key),
        server.certificates() == null ? null : trusting(server.certificates()));
  }

  private static SSLContext context(KeyManager @Nullable [] keys, TrustManager @Nullable [] trust) {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(keys, trust, null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e); // every Java has it
    }
  }

  /** Returns a context for plain HTTP. The usual one reads all certificates, which takes 100 ms. */
  static SSLContext trustingNobody() {
    return context(new KeyManager[0], new TrustManager[0]);
  }

  private static Certificate[] certificates(Path file) throws IOException, CertificateException {
    try (InputStream in = Files.newInputStream(file)) {
      var all = CertificateFactory.getInstance("X.509").generateCertificates(in);
      if (all.isEmpty()) {
        throw unusable("There is no certificate in " + file + ".");
      }
      return all.toArray(new Certificate[0]);
    }
  }

  /**
   * Returns what shows a certificate to servers that ask for one. Throws an {@link OttlaException}
   * if a file is not right.
   *
   * @param certificate a file with the certificate, followed by those that vouch for it (PEM)
   * @param key a file with its private key (PEM, PKCS #8); it may be the same file
   */
  private static KeyManager[] keys(Path certificate, Path key) {
    try {
      Certificate[] chain = certificates(certificate);
      KeyStore store = KeyStore.getInstance("PKCS12");
      store.load(null, null);
      store.setKeyEntry("client", read(key), NO_PASSWORD, chain);
      KeyManagerFactory factory =
          KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      factory.init(store, NO_PASSWORD);
      return factory.getKeyManagers();
    } catch (IOException | GeneralSecurityException e) {
      throw unusable(
          "The certificate " + certificate + " cannot be used with " + key + ": " + e + ".");
    }
  }

  private static PrivateKey read(Path file) throws IOException, GeneralSecurityException {
    Matcher block = KEY.matcher(Files.readString(file, StandardCharsets.ISO_8859_1));
    if (!block.find()) {
      throw unusable(
          "There is no private key in "
              + file
              + ". It may be in a file of its own, or of an older form"
              + " (openssl pkcs8 -topk8 -nocrypt -in OLD -out NEW).");
    }
    byte[] encoded = Base64.getMimeDecoder().decode(block.group(1));
    for (String type : TYPES) {
      try {
        return KeyFactory.getInstance(type).generatePrivate(new PKCS8EncodedKeySpec(encoded));
      } catch (InvalidKeySpecException e) {
        // It is a key of another type.
      }
    }
    throw unusable("The key in " + file + " is neither EC, RSA nor EdDSA.");
  }

  private static OttlaException unusable(String message) {
    return OttlaException.of("certificates_unusable", message);
  }

  /**
   * Returns what trusts the certificates in a file (PEM), in addition to the usual ones. Throws an
   * {@link OttlaException} if there are none.
   */
  static TrustManager[] trusting(Path file) {
    try {
      KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      for (Certificate certificate : certificates(file)) {
        store.setCertificateEntry("named-" + store.size(), certificate);
      }
      for (X509Certificate certificate :
          ((X509TrustManager) managers(null)[0]).getAcceptedIssuers()) {
        store.setCertificateEntry("usual-" + store.size(), certificate);
      }
      return managers(store);
    } catch (IOException | GeneralSecurityException e) {
      throw unusable("Certificates cannot be read from " + file + ": " + e.getMessage() + ".");
    }
  }

  /**
   * Returns Java's own trust managers for the certificates of a store, or for the usual ones if the
   * store is null.
   */
  private static TrustManager[] managers(@Nullable KeyStore store) throws GeneralSecurityException {
    TrustManagerFactory factory =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(store);
    return factory.getTrustManagers();
  }

  /**
   * Returns why a server's certificate was refused; empty if an exchange failed for something else.
   */
  static Optional<String> distrust(Throwable failure) {
    if (cause(failure, CertificateExpiredException.class).isPresent()) {
      return Optional.of("its certificate has expired");
    }
    if (cause(failure, CertPathBuilderException.class).isPresent()) {
      return Optional.of(
          "nobody known vouches for its certificate; ServerAddress.withCertificates names the file"
              + " of an authority, such as ca.pem");
    }
    return cause(failure, CertificateException.class)
        .map(refused -> "its certificate does not fit (" + refused.getMessage() + ")");
  }

  /** Returns the deepest cause of this type. */
  static <T extends Throwable> Optional<T> cause(Throwable failure, Class<T> type) {
    Optional<T> found = Optional.empty();
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (type.isInstance(cause)) {
        found = Optional.of(type.cast(cause));
      }
    }
    return found;
  }
}
