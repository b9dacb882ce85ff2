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
import java.util.Objects;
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
 * The certificate and key with which this server proves who it is, and the authorities that vouch
 * for its clients. A thread of its own reads them again after their files have changed, and new
 * connections then get the new ones. If new files are not right, the old certificates stay.
 * Thread-safe.
 */
public final class TlsIdentity implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(TlsIdentity.class);
  private static final Duration LOOK_EVERY = Duration.ofSeconds(1);
  private static final Duration WARN_BEFORE = Duration.ofDays(30);
  private static final Duration WARN_EVERY = Duration.ofDays(1);
  private static final String[] PROTOCOLS = {"TLSv1.3"};

  private final TlsFiles files;
  private final CurrentKey key = new CurrentKey();
  private final ClientAuthorities authorities = new ClientAuthorities();
  private final SSLContext context;
  private final List<WatchedFiles> watched = new ArrayList<>();
  private final RecurringTask watch = new RecurringTask("tls-watch", LOOK_EVERY, this::look);

  /** The time of the last warning that the certificate expires. Used by the watch only. */
  private Instant warned = Instant.EPOCH;

  private TlsIdentity(TlsFiles files) {
    this.files = files;
    try {
      context = SSLContext.getInstance("TLS");
      context.init(new KeyManager[] {key}, new TrustManager[] {authorities}, null);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e); // every Java has TLS
    }
    watched.add(new WatchedFiles(List.of(files.certificate(), files.key()), this::readKey));
    files
        .clientAuthorities()
        .ifPresent(
            file -> watched.add(new WatchedFiles(List.of(file), () -> readAuthorities(file))));
  }

  /**
   * Reads the files and begins to watch them.
   *
   * @throws IOException if a file is missing or is not right; the message says which and why
   */
  public static TlsIdentity start(TlsFiles files) throws IOException {
    TlsIdentity identity = new TlsIdentity(files);
    for (WatchedFiles each : identity.watched) {
      each.readIfChanged();
    }
    identity.watch.start(Thread.ofPlatform().daemon());
    return identity;
  }

  private void look() {
    watched.forEach(WatchedFiles::look);
    Instant now = Instant.now();
    if (key.until().isBefore(now.plus(WARN_BEFORE)) && now.isAfter(warned.plus(WARN_EVERY))) {
      warned = now;
      LOG.warn("the certificate must be replaced: until={}", key.until());
    }
  }

  private void readKey() throws IOException {
    CertifiedKey pair = CertifiedKey.read(files.certificate(), files.key());
    key.replace(pair);
    LOG.info(
        "certificate read: subject={} until={}",
        pair.certificate().getSubjectX500Principal(),
        pair.certificate().getNotAfter().toInstant());
  }

  private void readAuthorities(Path file) throws IOException {
    List<X509Certificate> certificates = Pem.certificates(file);
    authorities.replace(certificates);
    LOG.info("authorities of clients read: count={}", certificates.size());
  }

  /** The authorities that vouch for clients; none if there is no file of them. */
  public ClientAuthorities clientAuthorities() {
    return authorities;
  }

  /** The end of the time in which the certificate that is shown now counts. */
  public Instant until() {
    return key.until();
  }

  /**
   * Returns the hosts that the current certificate covers.
   *
   * @throws IOException if its names cannot be decoded
   */
  public HostNames names() throws IOException {
    return HostNames.of(key.current().certificate());
  }

  /** The context of all connections with this identity. */
  public SSLContext context() {
    return context;
  }

  /** Returns the parameters of a listener with this identity: TLS 1.3 and nothing older. */
  public SSLParameters parameters() {
    SSLParameters parameters = new SSLParameters();
    parameters.setProtocols(PROTOCOLS);
    parameters.setWantClientAuth(files.clientAuthorities().isPresent());
    return parameters;
  }

  @Override
  public void close() {
    watch.close();
  }

  /**
   * Files that belong together, and are read again after one of them has changed. One owner at a
   * time.
   */
  private static final class WatchedFiles {

    private final List<Path> files;
    private final Reload reading;

    /** The times of the files that were read last. */
    private List<FileTime> readAt = List.of();

    /** The last failure that was logged; empty after a success. */
    private String complained = "";

    /** Reads the files and uses what they contain. */
    @FunctionalInterface
    interface Reload {
      /** Throws if a file is not right; then nothing is changed. */
      void read() throws IOException;
    }

    WatchedFiles(List<Path> files, Reload reading) {
      this.files = files;
      this.reading = reading;
    }

    /** Reads the files if they have changed. Logs each new failure once. */
    void look() {
      try {
        readIfChanged();
        complained = "";
      } catch (IOException | RuntimeException | Error e) {
        if (!complained.equals(e.toString())) {
          complained = e.toString();
          LOG.error("new certificates not used, the old ones remain: {}", complained);
        }
      }
    }

    void readIfChanged() throws IOException {
      List<FileTime> changedAt = new ArrayList<>();
      for (Path file : files) {
        changedAt.add(Files.getLastModifiedTime(file));
      }
      if (!changedAt.equals(readAt)) {
        reading.read();
        readAt = changedAt;
      }
    }
  }

  /** The server's private key with its certificates, which may be replaced. Thread-safe. */
  private static final class CurrentKey extends X509ExtendedKeyManager {
    private static final String ALIAS = "server";

    private volatile @Nullable CertifiedKey pair;

    void replace(CertifiedKey next) throws IOException {
      next.requireNoWorseThan(pair, Instant.now());
      pair = next;
    }

    /** The end of the time in which the certificate counts. */
    Instant until() {
      return current().until();
    }

    private CertifiedKey current() {
      return Objects.requireNonNull(pair, "no key was read yet");
    }

    @Override
    public String[] getServerAliases(String keyType, Principal[] issuers) {
      return new String[] {ALIAS};
    }

    @Override
    public @Nullable String chooseServerAlias(
        String keyType, Principal[] issuers, @Nullable Socket socket) {
      return current().certificate().getPublicKey().getAlgorithm().equals(keyType) ? ALIAS : null;
    }

    @Override
    public @Nullable String chooseEngineServerAlias(
        String keyType, Principal[] issuers, @Nullable SSLEngine engine) {
      return chooseServerAlias(keyType, issuers, null);
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
      return current().certificates().toArray(new X509Certificate[0]);
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
      return current().key();
    }

    @Override
    public String[] getClientAliases(String keyType, Principal[] issuers) {
      return new String[0];
    }

    @Override
    public @Nullable String chooseClientAlias(
        String[] keyTypes, Principal[] issuers, @Nullable Socket socket) {
      return null; // this server is never a client
    }
  }
}
