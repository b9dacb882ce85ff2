package io.ottla.replication.rpc;

import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.security.tls.CertifiedKey;
import io.ottla.security.tls.ExpiryWarning;
import io.ottla.security.tls.HostNames;
import io.ottla.security.tls.Pem;
import io.ottla.security.tls.ReloadListener;
import io.ottla.security.tls.SeparateAuthorities;
import io.ottla.security.tls.TrustedAuthorities;
import io.ottla.security.tls.WatchedFiles;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Mutual TLS between nodes. Both sides must present a certificate issued by the deployment's CA,
 * and the server's certificate must also match its address. Only TLS 1.3 is enabled. Thread-safe.
 *
 * <p>Invariant: the certificate in use names this node's host, and was issued by a CA that this
 * node trusts. {@link #poll} applies modified files to new connections if they keep that invariant,
 * and closes the connections of peers whose CA was removed. Other connections stay open, so it also
 * opens one to each peer, to find out at once whether that accepts the new certificate.
 */
public final class PeerTls {
  private static final Logger LOG = LoggerFactory.getLogger(PeerTls.class);
  private static final String[] PROTOCOLS = {"TLSv1.3"};
  private static final char[] NO_PASSWORD = new char[0];

  /** In TLS 1.3, the cipher suite does not determine the algorithm of the certificate's key. */
  private static final String AUTH_TYPE = "UNKNOWN";

  /**
   * For how long a failed handshake is reported if it is not tried again, as with a removed node.
   */
  private static final Duration FAILURE_RETENTION = Duration.ofMinutes(1);

  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(10);

  private final PeerFiles files;
  private final String host;
  private final WatchedFiles watchedFiles;
  private final ExpiryWarning expiryWarning = new ExpiryWarning("this node's peer certificate");

  /** The latest failure of an outbound handshake, by the peer's address. A success removes it. */
  private final Map<String, Failure> failures = new ConcurrentSkipListMap<>();

  /** A service of each peer that has answered. */
  private final Map<InetSocketAddress, String> services = new ConcurrentHashMap<>();

  /** The peers that have not answered since the files were reloaded. */
  private final Set<InetSocketAddress> unconfirmed = ConcurrentHashMap.newKeySet();

  /** The peer's certificate chain for each raw socket. Guarded by itself. */
  private final Map<Socket, X509Certificate[]> peerChains = new WeakHashMap<>();

  private volatile @Nullable LoadedFiles loaded;

  private record LoadedFiles(
      CertifiedKey certifiedKey, SSLContext context, X509TrustManager trustManager) {}

  private record Failure(String reason, long nanoTime) {}

  private PeerTls(PeerFiles files, String host, ReloadListener listener) {
    this.files = files;
    this.host = host;
    this.watchedFiles =
        new WatchedFiles(
            List.of(files.certificate(), files.key(), files.authorities()), this::load, listener);
  }

  /**
   * Loads the certificates and private key. An expired certificate is loaded, so that it can be
   * replaced while the node runs.
   *
   * @param host the name or IP address at which other nodes reach this node
   * @throws IOException if a file is missing or invalid; the message identifies the file and the
   *     problem
   */
  public static PeerTls open(PeerFiles files, String host, ReloadListener listener)
      throws IOException {
    PeerTls tls = new PeerTls(files, host, listener);
    tls.watchedFiles.load();
    return tls;
  }

  /** Starts a thread that calls {@link #poll} every second, until the result is closed. */
  public AutoCloseable startReloading() {
    var task = new RecurringTask("peer-tls-reloader", Duration.ofSeconds(1), this::poll);
    task.start(Thread.ofPlatform().daemon());
    return task;
  }

  /** Reloads the files if they have changed. Only one thread may call this. */
  void poll() {
    watchedFiles.poll();
    expiryWarning.logDaily(expiresAt(), Instant.now());
    unconfirmed.forEach(this::probe);
  }

  /** Opens a connection, which records the result of its handshake. */
  private void probe(InetSocketAddress peer) {
    try {
      PeerConnection.open(peer, Optional.of(this), services.get(peer), PROBE_TIMEOUT).close();
    } catch (IOException e) {
      // A rejection arrives as an alert, or as the reset that follows it.
      if (e instanceof SSLException || e.getClass() == SocketException.class) {
        return; // The next poll tries again.
      }
    }
    unconfirmed.remove(peer);
  }

  private Map<String, String> load() throws IOException {
    LoadedFiles previous = loaded;
    CertifiedKey certifiedKey = CertifiedKey.read(files.certificate(), files.key());
    certifiedKey.checkCanReplace(previous == null ? null : previous.certifiedKey(), Instant.now());
    if (files.clientAuthorities().isPresent()) {
      SeparateAuthorities.require(files.clientAuthorities().get(), files.authorities());
    }
    LoadedFiles next = createContext(certifiedKey);
    verify(next, /* isFirst= */ previous == null);
    loaded = next;
    unconfirmed.addAll(services.keySet());
    if (previous != null && !authorities(next).containsAll(authorities(previous))) {
      closeUntrustedConnections(next.trustManager());
    }
    Map<String, String> contents = new LinkedHashMap<>(certifiedKey.describe());
    contents.put("authorities", String.valueOf(authorities(next).size()));
    return contents;
  }

  private static List<X509Certificate> authorities(LoadedFiles loaded) {
    return List.of(loaded.trustManager().getAcceptedIssuers());
  }

  /** Checks the certificate as a peer with the same CAs would. */
  private void verify(LoadedFiles next, boolean isFirst) throws IOException {
    HostNames names = HostNames.of(next.certifiedKey().certificate());
    if (!names.covers(host)) {
      throw new IOException(
          "%s is valid for %s, but the host of the setting peer is %s"
              .formatted(files.certificate(), names.all(), host));
    }
    if (isFirst && !next.certifiedKey().isValidAt(Instant.now())) {
      return;
    }
    X509Certificate[] chain = next.certifiedKey().certificates().toArray(new X509Certificate[0]);
    try {
      next.trustManager().checkServerTrusted(chain, AUTH_TYPE);
      next.trustManager().checkClientTrusted(chain, AUTH_TYPE);
    } catch (CertificateException e) {
      throw new IOException(
          "%s must be issued for servers and clients by a CA in %s: %s"
              .formatted(files.certificate(), files.authorities(), e.getMessage()),
          e);
    }
  }

  private LoadedFiles createContext(CertifiedKey certifiedKey) throws IOException {
    try {
      KeyStore keyStore = KeyStore.getInstance("PKCS12");
      keyStore.load(null, null);
      keyStore.setKeyEntry(
          "node",
          certifiedKey.key(),
          NO_PASSWORD,
          certifiedKey.certificates().toArray(new X509Certificate[0]));
      KeyManagerFactory keyManagerFactory =
          KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      keyManagerFactory.init(keyStore, NO_PASSWORD);
      X509TrustManager trustManager =
          TrustedAuthorities.trustManager(Pem.readCertificates(files.authorities()));
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(keyManagerFactory.getKeyManagers(), new TrustManager[] {trustManager}, null);
      return new LoadedFiles(certifiedKey, context, trustManager);
    } catch (GeneralSecurityException e) {
      throw new IOException("the node's certificates cannot be used: " + e.getMessage(), e);
    }
  }

  private void closeUntrustedConnections(X509TrustManager trustManager) {
    Map<Socket, X509Certificate[]> connections;
    synchronized (peerChains) {
      connections = new HashMap<>(peerChains);
    }
    connections.forEach((socket, chain) -> closeIfUntrusted(socket, chain, trustManager));
  }

  private static void closeIfUntrusted(
      Socket rawSocket, X509Certificate[] chain, X509TrustManager trustManager) {
    try {
      trustManager.checkClientTrusted(chain, AUTH_TYPE);
    } catch (CertificateException e) {
      Sockets.closeQuietly(rawSocket);
    }
  }

  /** Returns the expiry time of the certificate used for new connections. */
  public Instant expiresAt() {
    return current().certifiedKey().expiresAt();
  }

  /** Returns why no new connection to or from this node can succeed, or empty if one can. */
  public Optional<String> reasonUnusable() {
    Instant now = Instant.now();
    return current().certifiedKey().isValidAt(now)
        ? Optional.empty()
        : expiryWarning
            .describe(expiresAt(), now)
            .or(() ->
                Optional.of("this node's peer certificate is not valid yet: check the clock"));
  }

  /** Returns what is wrong with the certificates, or soon will be. It names no files. */
  public List<String> warnings() {
    List<String> warnings = new ArrayList<>();
    reasonUnusable()
        .or(() -> expiryWarning.describe(expiresAt(), Instant.now()))
        .ifPresent(warnings::add);
    if (watchedFiles.isRejected()) {
      warnings.add("this node's changed peer certificates were not loaded: see its log");
    }
    long now = System.nanoTime();
    failures.values().removeIf(failure -> now - failure.nanoTime() > FAILURE_RETENTION.toNanos());
    failures.forEach((peer, failure) ->
        warnings.add(
            "the TLS handshake with %s fails, so check both peer certificates: %s"
                .formatted(peer, failure.reason())));
    return warnings;
  }

  /**
   * Records that a peer has answered. In TLS 1.3, a client's handshake ends before the server has
   * verified its certificate.
   */
  void onConnected(InetSocketAddress peer, String service) {
    services.putIfAbsent(peer, service);
    failures.remove(describe(peer));
  }

  /** Records why a connection to a peer could not be opened, if one side rejected the other. */
  void onConnectionFailed(InetSocketAddress peer, IOException e) {
    if (e instanceof SSLHandshakeException && !(e.getCause() instanceof IOException)) {
      Failure failure = new Failure(String.valueOf(e.getMessage()), System.nanoTime());
      if (failures.put(describe(peer), failure) == null) {
        LOG.warn("TLS handshake failed: peer={} error={}", describe(peer), failure.reason());
      }
    }
  }

  private static String describe(InetSocketAddress peer) {
    return peer.getHostString() + ":" + peer.getPort();
  }

  private LoadedFiles current() {
    return Objects.requireNonNull(loaded);
  }

  /** Performs the TLS handshake on an outbound connection and verifies the host name. */
  SSLSocket handshakeAsClient(Socket rawSocket, String peerHost) throws IOException {
    LoadedFiles used = current();
    SSLSocket socket =
        (SSLSocket)
            used.context()
                .getSocketFactory()
                .createSocket(rawSocket, peerHost, rawSocket.getPort(), true);
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    return handshake(rawSocket, socket, parameters, used);
  }

  /** Performs the TLS handshake on an inbound connection and requires a client certificate. */
  SSLSocket handshakeAsServer(Socket rawSocket) throws IOException {
    LoadedFiles used = current();
    @Nullable InputStream noConsumedBytes = null;
    SSLSocket socket =
        (SSLSocket)
            used.context().getSocketFactory().createSocket(rawSocket, noConsumedBytes, true);
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setNeedClientAuth(true);
    return handshake(rawSocket, socket, parameters, used);
  }

  private SSLSocket handshake(
      Socket rawSocket, SSLSocket socket, SSLParameters parameters, LoadedFiles used)
      throws IOException {
    parameters.setProtocols(PROTOCOLS);
    socket.setSSLParameters(parameters);
    socket.startHandshake();
    X509Certificate[] chain =
        Arrays.stream(socket.getSession().getPeerCertificates())
            .map(X509Certificate.class::cast)
            .toArray(X509Certificate[]::new);
    synchronized (peerChains) {
      peerChains.put(rawSocket, chain);
    }
    if (!used.equals(current())) { // the files were reloaded during the handshake
      closeIfUntrusted(rawSocket, chain, current().trustManager());
    }
    return socket;
  }
}
