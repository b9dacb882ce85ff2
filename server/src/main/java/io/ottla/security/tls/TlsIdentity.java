package io.ottla.security.tls;

import io.ottla.platform.concurrent.RecurringTask;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * The server's TLS certificate and key, and the CAs that it trusts for client certificates.
 * Thread-safe.
 *
 * <p>A background thread reloads the files when they change, which takes effect for new
 * connections. If the new files are invalid or older, the previous certificates remain in use.
 */
public final class TlsIdentity implements AutoCloseable {
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
  private static final String[] PROTOCOLS = {"TLSv1.3"};

  private final TlsFiles files;
  private final ReloadableKeyManager keyManager = new ReloadableKeyManager();
  private final ClientAuthorities authorities = new ClientAuthorities();
  private final SSLContext context;
  private final List<WatchedFiles> watchedFiles = new ArrayList<>();
  private final RecurringTask reloadTask =
      new RecurringTask("tls-reloader", POLL_INTERVAL, this::poll);
  private final ExpiryWarning expiryWarning = new ExpiryWarning("the certificate for clients");

  private TlsIdentity(TlsFiles files, ReloadListener listener) {
    this.files = files;
    try {
      context = SSLContext.getInstance("TLS");
      context.init(new KeyManager[] {keyManager}, new TrustManager[] {authorities}, null);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e); // available in every JDK
    }
    watchedFiles.add(
        new WatchedFiles(List.of(files.certificate(), files.key()), this::loadKey, listener));
    files
        .clientAuthorities()
        .ifPresent(file ->
            watchedFiles.add(
                new WatchedFiles(List.of(file), () -> loadAuthorities(file), listener)));
  }

  /**
   * Loads the files and starts monitoring them for changes.
   *
   * @throws IOException if a file is missing or invalid; the message gives the file and the reason
   */
  public static TlsIdentity start(TlsFiles files, ReloadListener listener) throws IOException {
    TlsIdentity identity = load(files, listener);
    identity.reloadTask.start(Thread.ofPlatform().daemon());
    return identity;
  }

  /** Like {@link #start}, but the files are reloaded only by calls to {@link #poll}. */
  static TlsIdentity load(TlsFiles files, ReloadListener listener) throws IOException {
    TlsIdentity identity = new TlsIdentity(files, listener);
    for (WatchedFiles fileSet : identity.watchedFiles) {
      fileSet.load();
    }
    return identity;
  }

  /** Returns whether a changed file was not loaded, so that its previous contents are in use. */
  public boolean hasRejectedFiles() {
    return watchedFiles.stream().anyMatch(WatchedFiles::isRejected);
  }

  /** Reloads the files that have changed. Only one thread may call this. */
  void poll() {
    watchedFiles.forEach(WatchedFiles::poll);
    expiryWarning.logDaily(keyManager.expiresAt(), Instant.now());
  }

  private Map<String, String> loadKey() throws IOException {
    CertifiedKey certifiedKey = CertifiedKey.read(files.certificate(), files.key());
    keyManager.replace(certifiedKey);
    return certifiedKey.describe();
  }

  private Map<String, String> loadAuthorities(Path file) throws IOException {
    List<X509Certificate> certificates = Pem.readCertificates(file);
    if (files.nodeAuthorities().isPresent()) {
      SeparateAuthorities.require(file, files.nodeAuthorities().get());
    }
    authorities.replace(certificates);
    return Map.of("authorities", String.valueOf(certificates.size()));
  }

  /**
   * Returns the trust manager for client certificates. It trusts no client if no CA file is
   * configured.
   */
  public ClientAuthorities clientAuthorities() {
    return authorities;
  }

  /** Returns the expiration time of the current certificate. */
  public Instant expiresAt() {
    return keyManager.expiresAt();
  }

  /**
   * Returns the hosts that the current certificate covers.
   *
   * @throws IOException if its names cannot be decoded
   */
  public HostNames names() throws IOException {
    return HostNames.of(keyManager.current().certificate());
  }

  /** Returns the SSL context for all connections. It remains valid across reloads. */
  public SSLContext context() {
    return context;
  }

  /**
   * Returns the SSL parameters for a listener: TLS 1.3 only, with optional client authentication if
   * client CAs are configured.
   */
  public SSLParameters parameters() {
    SSLParameters parameters = new SSLParameters();
    parameters.setProtocols(PROTOCOLS);
    parameters.setWantClientAuth(files.clientAuthorities().isPresent());
    return parameters;
  }

  @Override
  public void close() {
    reloadTask.close();
  }

  /**
   * A key manager whose private key and certificate chain can be replaced at runtime. Thread-safe,
   * but only one thread may call {@link #replace}.
   *
   * <p>A handshake selects an alias, and then fetches the key and the chain in separate calls. Each
   * key therefore has its own alias, which remains valid across one replacement.
   */
  static final class ReloadableKeyManager extends X509ExtendedKeyManager {
    /** The current key, followed by the previous one, if any. Initially empty. */
    private volatile List<AliasedKey> keys = List.of();

    private record AliasedKey(String alias, CertifiedKey key) {}

    void replace(CertifiedKey replacement) throws IOException {
      replacement.checkCanReplace(keys.isEmpty() ? null : current(), Instant.now());
      AliasedKey next = new AliasedKey(UUID.randomUUID().toString(), replacement);
      keys = keys.isEmpty() ? List.of(next) : List.of(next, keys.getFirst());
    }

    Instant expiresAt() {
      return current().expiresAt();
    }

    private CertifiedKey current() {
      return keys.getFirst().key();
    }

    private Optional<CertifiedKey> find(String alias) {
      return keys.stream()
          .filter(entry -> entry.alias().equals(alias))
          .map(AliasedKey::key)
          .findAny();
    }

    @Override
    public String[] getServerAliases(String keyType, Principal[] issuers) {
      return new String[] {keys.getFirst().alias()};
    }

    @Override
    public @Nullable String chooseServerAlias(
        String keyType, Principal[] issuers, @Nullable Socket socket) {
      AliasedKey newest = keys.getFirst();
      return newest.key().certificate().getPublicKey().getAlgorithm().equals(keyType)
          ? newest.alias()
          : null;
    }

    @Override
    public @Nullable String chooseEngineServerAlias(
        String keyType, Principal[] issuers, @Nullable SSLEngine engine) {
      return chooseServerAlias(keyType, issuers, null);
    }

    @Override
    public X509Certificate @Nullable [] getCertificateChain(String alias) {
      return find(alias)
          .map(key -> key.certificates().toArray(new X509Certificate[0]))
          .orElse(null);
    }

    @Override
    public @Nullable PrivateKey getPrivateKey(String alias) {
      return find(alias).map(CertifiedKey::key).orElse(null);
    }

    @Override
    public String[] getClientAliases(String keyType, Principal[] issuers) {
      return new String[0];
    }

    @Override
    public @Nullable String chooseClientAlias(
        String[] keyTypes, Principal[] issuers, @Nullable Socket socket) {
      return null; // used only on the server side
    }
  }
}
