package io.ottla.replication.rpc;

import io.ottla.security.tls.CertifiedKey;
import io.ottla.security.tls.Pem;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.file.attribute.FileTime;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Mutual TLS between nodes. Both ends must show a certificate of the deployment's authority. The
 * certificate of a node that is called must also name its address. Only TLS 1.3 is spoken.
 * Thread-safe.
 *
 * <p>If the files have changed, the next connection gets the new certificate. The files are looked
 * at no more than once a second. If the new files are not right, the old certificate stays.
 */
public final class PeerTls {
  private static final Logger LOG = LoggerFactory.getLogger(PeerTls.class);
  private static final long LOOK_EVERY_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final String[] PROTOCOLS = {"TLSv1.3"};
  private static final char[] NO_PASSWORD = new char[0];

  private final PeerFiles files;
  private final AtomicLong lookedNanos = new AtomicLong(System.nanoTime());
  private volatile LoadedFiles loaded;

  /** The files' content, with the times at which the files had changed. */
  private record LoadedFiles(CertifiedKey own, SSLContext context, List<FileTime> changedAt) {}

  private PeerTls(PeerFiles files, LoadedFiles loaded) {
    this.files = files;
    this.loaded = loaded;
  }

  /**
   * Reads the files.
   *
   * @throws IOException if a file is missing or is not right; the message says which and why
   */
  public static PeerTls open(PeerFiles files) throws IOException {
    LoadedFiles first = load(files, null);
    if (first.own().expiresAt().isBefore(Instant.now())) {
      LOG.warn("the certificate among peers has expired: until={}", first.own().expiresAt());
    }
    return new PeerTls(files, first);
  }

  private static LoadedFiles load(PeerFiles files, @Nullable CertifiedKey present)
      throws IOException {
    List<FileTime> changedAt = files.changedAt();
    CertifiedKey own = CertifiedKey.read(files.certificate(), files.key());
    own.checkCanReplace(present, Instant.now());
    try {
      KeyStore keys = emptyStore();
      keys.setKeyEntry(
          "node", own.key(), NO_PASSWORD, own.certificates().toArray(new X509Certificate[0]));
      KeyManagerFactory identity =
          KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      identity.init(keys, NO_PASSWORD);
      KeyStore authorities = emptyStore();
      for (X509Certificate authority : Pem.readCertificates(files.authorities())) {
        authorities.setCertificateEntry("authority-" + authorities.size(), authority);
      }
      TrustManagerFactory trust =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(authorities);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(identity.getKeyManagers(), trust.getTrustManagers(), null);
      return new LoadedFiles(own, context, changedAt);
    } catch (GeneralSecurityException e) {
      throw new IOException("the node's certificates cannot be used: " + e.getMessage(), e);
    }
  }

  private static KeyStore emptyStore() throws GeneralSecurityException, IOException {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    return store;
  }

  /** Returns the end of the time in which the certificate of the next connection counts. */
  public Instant until() {
    return current().own().expiresAt();
  }

  private SSLContext context() {
    return current().context();
  }

  /** Returns what is used now. The one caller that finds a second gone by looks at the files. */
  private LoadedFiles current() {
    long looked = lookedNanos.get();
    long now = System.nanoTime();
    if (now - looked >= LOOK_EVERY_NANOS && lookedNanos.compareAndSet(looked, now)) {
      try {
        if (!files.changedAt().equals(loaded.changedAt())) {
          loaded = load(files, loaded.own());
          LOG.info("certificate among peers read again: file={}", files.certificate());
        }
      } catch (IOException e) {
        LOG.error("new certificate among peers not used, the old one remains: {}", e.toString());
      }
    }
    return loaded;
  }

  /** Puts TLS on a connection that this node has opened to a host. */
  SSLSocket connected(Socket plain, String host) throws IOException {
    SSLSocket socket =
        (SSLSocket) context().getSocketFactory().createSocket(plain, host, plain.getPort(), true);
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setProtocols(PROTOCOLS);
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    socket.setSSLParameters(parameters);
    socket.startHandshake();
    return socket;
  }

  /** Puts TLS on a connection that this node has accepted. */
  SSLSocket accepted(Socket plain) throws IOException {
    @Nullable InputStream nothingRead = null;
    SSLSocket socket =
        (SSLSocket) context().getSocketFactory().createSocket(plain, nothingRead, true);
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setProtocols(PROTOCOLS);
    parameters.setNeedClientAuth(true);
    socket.setSSLParameters(parameters);
    socket.startHandshake();
    return socket;
  }
}
