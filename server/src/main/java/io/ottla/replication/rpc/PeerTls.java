package io.ottla.replication.rpc;

import io.ottla.security.tls.CertifiedKey;
import io.ottla.security.tls.Pem;
import io.ottla.security.tls.SeparateAuthorities;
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
 * Mutual TLS between nodes. Both sides must present a certificate issued by the deployment's CA,
 * and the server's certificate must also match its address. Only TLS 1.3 is enabled. Thread-safe.
 *
 * <p>Modified files are reloaded and apply to new connections. They are checked at most once per
 * second. If the new files are invalid, the previous certificate remains in use.
 */
public final class PeerTls {
  private static final Logger LOG = LoggerFactory.getLogger(PeerTls.class);
  private static final long RELOAD_CHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final String[] PROTOCOLS = {"TLSv1.3"};
  private static final char[] NO_PASSWORD = new char[0];

  private final PeerFiles files;
  private final AtomicLong lastCheckNanos = new AtomicLong(System.nanoTime());
  private volatile LoadedFiles loaded;

  /** The parsed files and their modification times. */
  private record LoadedFiles(
      CertifiedKey certifiedKey, SSLContext context, List<FileTime> modifiedTimes) {}

  private PeerTls(PeerFiles files, LoadedFiles loaded) {
    this.files = files;
    this.loaded = loaded;
  }

  /**
   * Loads the certificates and private key.
   *
   * @throws IOException if a file is missing or invalid; the message identifies the file and the
   *     problem
   */
  public static PeerTls open(PeerFiles files) throws IOException {
    LoadedFiles initial = load(files, null);
    if (initial.certifiedKey().expiresAt().isBefore(Instant.now())) {
      LOG.warn("peer certificate has expired: expiredAt={}", initial.certifiedKey().expiresAt());
    }
    return new PeerTls(files, initial);
  }

  private static LoadedFiles load(PeerFiles files, @Nullable CertifiedKey currentKey)
      throws IOException {
    List<FileTime> modifiedTimes = files.lastModifiedTimes();
    CertifiedKey certifiedKey = CertifiedKey.read(files.certificate(), files.key());
    certifiedKey.checkCanReplace(currentKey, Instant.now());
    if (files.clientAuthorities().isPresent()) {
      SeparateAuthorities.require(files.clientAuthorities().get(), files.authorities());
    }
    try {
      KeyStore keyStore = emptyStore();
      keyStore.setKeyEntry(
          "node",
          certifiedKey.key(),
          NO_PASSWORD,
          certifiedKey.certificates().toArray(new X509Certificate[0]));
      KeyManagerFactory keyManagerFactory =
          KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      keyManagerFactory.init(keyStore, NO_PASSWORD);
      KeyStore trustStore = emptyStore();
      for (X509Certificate authority : Pem.readCertificates(files.authorities())) {
        trustStore.setCertificateEntry("authority-" + trustStore.size(), authority);
      }
      TrustManagerFactory trustManagerFactory =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trustManagerFactory.init(trustStore);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(
          keyManagerFactory.getKeyManagers(), trustManagerFactory.getTrustManagers(), null);
      return new LoadedFiles(certifiedKey, context, modifiedTimes);
    } catch (GeneralSecurityException e) {
      throw new IOException("the node's certificates cannot be used: " + e.getMessage(), e);
    }
  }

  private static KeyStore emptyStore() throws GeneralSecurityException, IOException {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    return store;
  }

  /** Returns the expiry time of the certificate used for new connections. */
  public Instant expiresAt() {
    return current().certifiedKey().expiresAt();
  }

  private SSLContext context() {
    return current().context();
  }

  /**
   * Returns the current TLS material. Once per check interval, one caller reloads the files if they
   * have changed.
   */
  private LoadedFiles current() {
    long lastCheck = lastCheckNanos.get();
    long now = System.nanoTime();
    if (now - lastCheck >= RELOAD_CHECK_INTERVAL_NANOS
        && lastCheckNanos.compareAndSet(lastCheck, now)) {
      try {
        if (!files.lastModifiedTimes().equals(loaded.modifiedTimes())) {
          loaded = load(files, loaded.certifiedKey());
          LOG.info("reloaded peer certificate: file={}", files.certificate());
        }
      } catch (IOException e) {
        LOG.error(
            "failed to reload peer certificate, still using the previous one: error={}",
            e.toString());
      }
    }
    return loaded;
  }

  /** Performs the TLS handshake on an outbound connection and verifies the host name. */
  SSLSocket handshakeAsClient(Socket rawSocket, String host) throws IOException {
    SSLSocket socket =
        (SSLSocket)
            context().getSocketFactory().createSocket(rawSocket, host, rawSocket.getPort(), true);
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setProtocols(PROTOCOLS);
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    socket.setSSLParameters(parameters);
    socket.startHandshake();
    return socket;
  }

  /** Performs the TLS handshake on an inbound connection and requires a client certificate. */
  SSLSocket handshakeAsServer(Socket rawSocket) throws IOException {
    @Nullable InputStream noConsumedBytes = null;
    SSLSocket socket =
        (SSLSocket) context().getSocketFactory().createSocket(rawSocket, noConsumedBytes, true);
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setProtocols(PROTOCOLS);
    parameters.setNeedClientAuth(true);
    socket.setSSLParameters(parameters);
    socket.startHandshake();
    return socket;
  }
}
