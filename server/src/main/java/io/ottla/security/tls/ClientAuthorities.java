package io.ottla.security.tls;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * A trust manager for client certificates whose CAs can be replaced at runtime. It trusts no client
 * until CAs are set. Thread-safe.
 */
public final class ClientAuthorities extends X509ExtendedTrustManager {
  private volatile @Nullable X509ExtendedTrustManager current;

  /** Replaces all trusted CA certificates. */
  public void replace(List<X509Certificate> authorities) {
    current = TrustedAuthorities.trustManager(authorities);
  }

  /**
   * Returns the trust manager in effect until the next {@link #replace}, or empty if no CAs have
   * been set.
   */
  public Optional<X509ExtendedTrustManager> current() {
    return Optional.ofNullable(current);
  }

  private X509ExtendedTrustManager requireTrustManager() throws CertificateException {
    X509ExtendedTrustManager trustManager = current;
    if (trustManager == null) {
      throw new CertificateException("no CA is configured for client certificates");
    }
    return trustManager;
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    requireTrustManager().checkClientTrusted(chain, authType);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    requireTrustManager().checkClientTrusted(chain, authType, socket);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    requireTrustManager().checkClientTrusted(chain, authType, engine);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    throw new CertificateException("this trust manager verifies only client certificates");
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    checkServerTrusted(chain, authType);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    checkServerTrusted(chain, authType);
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    X509ExtendedTrustManager trustManager = current;
    return trustManager == null ? new X509Certificate[0] : trustManager.getAcceptedIssuers();
  }
}
