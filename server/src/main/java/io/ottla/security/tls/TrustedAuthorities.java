package io.ottla.security.tls;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.Collection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/** Trusts a set of CA certificates, instead of those of the JVM. Stateless. */
public final class TrustedAuthorities {
  private TrustedAuthorities() {}

  /** Returns a trust manager that accepts only the chains which these CAs have issued. */
  public static X509ExtendedTrustManager trustManager(
      Collection<? extends Certificate> authorities) {
    try {
      KeyStore store = KeyStore.getInstance("PKCS12");
      store.load(null, null);
      for (Certificate authority : authorities) {
        store.setCertificateEntry("authority-" + store.size(), authority);
      }
      TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
      factory.init(store);
      return (X509ExtendedTrustManager) factory.getTrustManagers()[0];
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalStateException("every Java platform provides PKCS12 and PKIX", e);
    }
  }

  /** Returns a context with that {@link #trustManager}, for a client without a certificate. */
  public static SSLContext clientContext(Collection<? extends Certificate> authorities) {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, new TrustManager[] {trustManager(authorities)}, null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java platform provides TLS", e);
    }
  }
}
