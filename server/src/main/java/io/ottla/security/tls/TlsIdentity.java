package io.ottla.security.tls;

import io.ottla.platform.concurrent.RecurringTask;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.security.GeneralSecurityException;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The server's TLS certificate and key, and the CAs that it trusts for client certificates.
 * Thread-safe.
 *
 * <p>A background thread reloads the files when they change, which takes effect for new
 * connections. If the new files are invalid, the previous certificates remain in use.
 */
public final class TlsIdentity implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(TlsIdentity.class);
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
  private static final Duration EXPIRY_WARNING_THRESHOLD = Duration.ofDays(30);
  private static final Duration EXPIRY_WARNING_INTERVAL = Duration.ofDays(1);
  private static final String[] PROTOCOLS = {"TLSv1.3"};

  private final TlsFiles files;
  private final ReloadableKeyManager keyManager = new ReloadableKeyManager();
  private final ClientAuthorities authorities = new ClientAuthorities();
  private final SSLContext context;
  private final List<WatchedFiles> watchedFiles = new ArrayList<>();
  private final RecurringTask reloadTask =
      new RecurringTask("tls-reloader", POLL_INTERVAL, this::poll);

  /** The time of the last expiry warning. Accessed only by the reload thread. */
  private Instant lastWarnedAt = Instant.EPOCH;

  private TlsIdentity(TlsFiles files) {
    this.files = files;
    try {
      context = SSLContext.getInstance("TLS");
      context.init(new KeyManager[] {keyManager}, new TrustManager[] {authorities}, null);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e); // available in every JDK
    }
    watchedFiles.add(new WatchedFiles(List.of(files.certificate(), files.key()), this::loadKey));
    files
        .clientAuthorities()
        .ifPresent(
            file -> watchedFiles.add(new WatchedFiles(List.of(file), () -> loadAuthorities(file))));
  }

  /**
   * Loads the files and starts monitoring them for changes.
   *
   * @throws IOException if a file is missing or invalid; the message gives the file and the reason
   */
  public static TlsIdentity start(TlsFiles files) throws IOException {
    TlsIdentity identity = load(files);
    identity.reloadTask.start(Thread.ofPlatform().daemon());
    return identity;
  }

  /** Like {@link #start}, but the files are reloaded only by calls to {@link #poll}. */
  static TlsIdentity load(TlsFiles files) throws IOException {
    TlsIdentity identity = new TlsIdentity(files);
    for (WatchedFiles fileSet : identity.watchedFiles) {
      fileSet.reloadIfChanged();
    }
    return identity;
  }

  /** Reloads the files that have changed. Only one thread may call this. */
  void poll() {
    watchedFiles.forEach(WatchedFiles::poll);
    Instant now = Instant.now();
    if (keyManager.expiresAt().isBefore(now.plus(EXPIRY_WARNING_THRESHOLD))
        && now.isAfter(lastWarnedAt.plus(EXPIRY_WARNING_INTERVAL))) {
      lastWarnedAt = now;
      LOG.warn(
          "certificate expires soon or has expired, replace it: expiresAt={}",
          keyManager.expiresAt());
    }
  }

  private void loadKey() throws IOException {
    CertifiedKey certifiedKey = CertifiedKey.read(files.certificate(), files.key());
    keyManager.replace(certifiedKey);
    LOG.info(
        "loaded certificate: subject={} expiresAt={}",
        certifiedKey.certificate().getSubjectX500Principal(),
        certifiedKey.certificate().getNotAfter().toInstant());
  }

  private void loadAuthorities(Path file) throws IOException {
    List<X509Certificate> certificates = Pem.readCertificates(file);
    if (files.nodeAuthorities().isPresent()) {
      SeparateAuthorities.require(file, files.nodeAuthorities().get());
    }
    authorities.replace(certificates);
    LOG.info("loaded client CA certificates: count={}", certificates.size());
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

  /** A set of files that are reloaded together when any of them changes. Not thread-safe. */
  private static final class WatchedFiles {

    private final List<Path> files;
    private final Loader loader;

    /** The modification times of the files at the last successful load. */
    private List<FileTime> loadedModifiedTimes = List.of();

    /** The last failure that was logged; empty after a success. */
    private String lastLoggedError = "";

    /** Reads the files and applies their contents. */
    @FunctionalInterface
    interface Loader {
      /** Loads the files. If one is invalid, throws without changing any state. */
      void load() throws IOException;
    }

    WatchedFiles(List<Path> files, Loader loader) {
      this.files = files;
      this.loader = loader;
    }

    /** Reloads the files if they have changed. A repeated failure is logged only once. */
    void poll() {
      try {
        reloadIfChanged();
        lastLoggedError = "";
      } catch (IOException | RuntimeException | Error e) {
        if (!lastLoggedError.equals(e.toString())) {
          lastLoggedError = e.toString();
          LOG.error(
              "failed to reload certificates, keeping the previous ones: {}", lastLoggedError);
        }
      }
    }

    void reloadIfChanged() throws IOException {
      List<FileTime> modifiedTimes = new ArrayList<>();
      for (Path file : files) {
        modifiedTimes.add(Files.getLastModifiedTime(file));
      }
      if (!modifiedTimes.equals(loadedModifiedTimes)) {
        loader.load();
        loadedModifiedTimes = modifiedTimes;
      }
    }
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
