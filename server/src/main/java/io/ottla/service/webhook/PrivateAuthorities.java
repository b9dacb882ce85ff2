package io.ottla.service.webhook;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.ottla.platform.memory.CacheBudget;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.tls.TrustedAuthorities;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.util.Collection;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;

/** Creates TLS socket factories that trust only a webhook's own CA certificates. Thread-safe. */
final class PrivateAuthorities {
  private static final int MAX_PEM_CHARS = 8192;
  private static final int MAX_CACHE_BYTES = CacheBudget.PRIVATE_AUTHORITIES.bytes();

  /** Estimated heap size of a factory without its certificates. */
  private static final int FACTORY_BYTES = 16 * 1024;

  /** Estimated heap size of the parsed certificates, per character of their text. */
  private static final int BYTES_PER_CHAR = 8;

  /** The sessions that a factory can resume, which are softly referenced. The default is 20,480. */
  private static final int MAX_SESSIONS = 16;

  /** Matches any other PEM block, so that a private key is not stored by mistake. */
  private static final Pattern OTHER_BLOCK = Pattern.compile("-----BEGIN (?!CERTIFICATE-----)");

  private static final Cache<String, SSLSocketFactory> FACTORIES =
      Caffeine.newBuilder()
          .maximumWeight(MAX_CACHE_BYTES)
          .weigher(
              (String pem, SSLSocketFactory _) -> FACTORY_BYTES + BYTES_PER_CHAR * pem.length())
          .softValues()
          .executor(Runnable::run)
          .build();

  private PrivateAuthorities() {}

  static void validate(String pem) {
    try {
      socketFactory(pem);
    } catch (IOException e) {
      throw ServiceException.invalid(
          "ca_certificate",
          "ca_certificate must consist of PEM certificates, with at most %s characters"
              .formatted(MAX_PEM_CHARS));
    }
  }

  /**
   * Returns the factory for a list of PEM certificates.
   *
   * @throws IOException if the list is malformed, empty or too long
   */
  static SSLSocketFactory socketFactory(String pem) throws IOException {
    SSLSocketFactory factory = FACTORIES.getIfPresent(pem);
    if (factory == null) {
      try {
        SSLContext context = TrustedAuthorities.clientContext(parse(pem));
        context.getClientSessionContext().setSessionCacheSize(MAX_SESSIONS);
        factory = context.getSocketFactory();
      } catch (CertificateException e) {
        throw new IOException("the CA certificate cannot be used", e);
      }
      FACTORIES.put(pem, factory);
    }
    return factory;
  }

  private static Collection<? extends Certificate> parse(String pem) throws CertificateException {
    if (pem.length() > MAX_PEM_CHARS || OTHER_BLOCK.matcher(pem).find()) {
      throw new CertificateException("the text is too long, or has a block of another type");
    }
    var in = new ByteArrayInputStream(pem.strip().getBytes(UTF_8));
    var certificates = CertificateFactory.getInstance("X.509").generateCertificates(in);
    if (certificates.isEmpty()) {
      throw new CertificateException("the text has no certificate");
    }
    return certificates;
  }
}
