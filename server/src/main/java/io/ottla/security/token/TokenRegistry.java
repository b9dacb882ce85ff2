package io.ottla.security.token;

import io.ottla.security.audit.AuditLog;
import io.ottla.security.authentication.Authentication;
import io.ottla.security.authentication.Authenticator;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.scram.ScramMechanism;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authenticates clients against an in-memory copy of the {@link TokenFile}. Thread-safe.
 *
 * <p>A background thread checks the file for changes every 250 ms, so a revocation takes effect
 * within a second. An unknown token triggers an immediate check, because it may have just been
 * created.
 *
 * <p>While the file is missing, corrupt or stale, the last loaded tokens remain valid. Losing the
 * file must neither lock out all clients nor disable authentication. Each change to the file that
 * the server did not make is audited.
 *
 * <p>In a multi-node deployment, the committed tokens take precedence unless the file descends from
 * them. A revocation therefore takes effect even if the file cannot be written.
 */
public final class TokenRegistry implements Authenticator, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(TokenRegistry.class);

  /** How often the file is checked. The API promises that a revocation applies within a second. */
  static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  private final TokenFile file;
  private final InstantSource clock;
  private final AuditLog auditLog;
  private final ScheduledExecutorService reloadExecutor =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("token-reloader").factory());

  private volatile TokenSet loaded = TokenSet.EMPTY;

  /** Null in a single-node deployment. */
  private volatile @Nullable CommittedTokens committed;

  private volatile Lookup lookup = new Lookup(TokenSet.EMPTY, "", Set.of(), Map.of());

  /**
   * The file's attributes at the last load; null forces a reload. After startup, accessed only by
   * the reload thread.
   */
  private @Nullable FileStamp loadedStamp;

  /**
   * The last failure that was logged; empty after a success. Accessed only by the reload thread.
   */
  private String lastLoggedError = "";

  /** Whether the file was missing, corrupt or stale when it was last examined. */
  private volatile boolean isFileIgnored;

  /**
   * Identifies a version of the file. Each update creates a new file, and thus changes the file
   * key.
   */
  private record FileStamp(FileTime modified, long sizeBytes, @Nullable Object fileKey) {}

  /**
   * What follows from one loaded and one committed version.
   *
   * @param byId the tokens that are in effect
   */
  private record Lookup(
      TokenSet loaded, String committedText, Set<String> committedIds, Map<String, Token> byId) {
    boolean isFor(TokenSet otherLoaded, String otherCommittedText) {
      return loaded.equals(otherLoaded) && committedText.equals(otherCommittedText);
    }
  }

  /** This node's copy of the tokens that the controller quorum has committed. Must not block. */
  public interface CommittedTokens {
    /**
     * Returns the latest known contents of the token file, or an empty string if there are none.
     */
    String text();

    /** Returns whether this node currently receives no changes. */
    boolean isIsolated();

    /** Returns whether the copy has not been confirmed for so long that it must not be trusted. */
    boolean isExpired();

    /** Returns the time since the copy was last confirmed, or since startup if it never was. */
    Duration timeSinceConfirmation();
  }

  private TokenRegistry(TokenFile file, InstantSource clock, AuditLog auditLog) {
    this.auditLog = auditLog;
    this.file = file;
    this.clock = clock;
  }

  /**
   * Loads the tokens, without writing any file.
   *
   * @throws IOException if the file is corrupt, or has been lost
   */
  public static TokenRegistry open(TokenFile file, InstantSource clock, AuditLog auditLog)
      throws IOException {
    TokenRegistry registry = new TokenRegistry(file, clock, auditLog);
    registry.loaded = file.read();
    return registry;
  }

  /**
   * Accepts the file, and starts monitoring it for changes. Call it once, before any other method.
   *
   * @param dataDirectory keeps the accepted version if the file's directory is read-only
   * @throws IOException if the file is missing or corrupt
   */
  public void startReloading(Path dataDirectory) throws IOException {
    file.fallBackTo(dataDirectory);
    reloadIfChanged();
    long intervalMillis = POLL_INTERVAL.toMillis();
    var _ =
        reloadExecutor.scheduleWithFixedDelay(
            this::poll, intervalMillis, intervalMillis, TimeUnit.MILLISECONDS);
  }

  /** Takes the committed tokens into account from now on. */
  public void follow(CommittedTokens tokens) {
    committed = tokens;
  }

  /** Returns the tokens that are in effect. */
  private Map<String, Token> tokensById() {
    return lookup().byId();
  }

  private Lookup lookup() {
    CommittedTokens source = committed;
    String text = source == null ? "" : source.text();
    TokenSet local = loaded;
    Lookup cached = lookup;
    return cached.isFor(local, text) ? cached : buildLookup(local, text);
  }

  /** Synchronized so that concurrent requests parse a new version only once. */
  private synchronized Lookup buildLookup(TokenSet local, String text) {
    if (!lookup.isFor(local, text)) {
      try {
        TokenSet replicated = text.isEmpty() ? TokenSet.EMPTY : file.parse(text);
        TokenSet current = local.descendsFrom(replicated) ? local : replicated;
        lookup =
            new Lookup(
                local, text, indexById(replicated.tokens()).keySet(), indexById(current.tokens()));
      } catch (IOException e) {
        LOG.error("failed to parse the replicated tokens, rejecting all tokens", e);
        lookup = new Lookup(local, text, Set.of(), Map.of());
      }
    }
    return lookup;
  }

  private static Map<String, Token> indexById(List<Token> tokens) {
    return tokens.stream().collect(Collectors.toUnmodifiableMap(Token::id, Function.identity()));
  }

  private void poll() {
    try {
      reloadIfChanged();
      lastLoggedError = "";
    } catch (IOException | RuntimeException | Error e) {
      loadedStamp = null;
      isFileIgnored = true;
      if (!lastLoggedError.equals(e.toString())) {
        lastLoggedError = e.toString();
        LOG.error("failed to reload tokens, keeping the previous ones: {}", lastLoggedError);
      }
    }
  }

  private void reloadIfChanged() throws IOException {
    BasicFileAttributes attributes = Files.readAttributes(file.path(), BasicFileAttributes.class);
    FileStamp stamp =
        new FileStamp(attributes.lastModifiedTime(), attributes.size(), attributes.fileKey());
    if (stamp.equals(loadedStamp)) {
      return;
    }
    TokenFile.Reload reload = file.reload();
    loaded = reload.current();
    loadedStamp = stamp;
    isFileIgnored = reload.isStale();
    report(reload);
  }

  private void report(TokenFile.Reload reload) throws IOException {
    if (reload.isStale()) {
      LOG.error(
          "ignoring {}, because it was not made from the tokens that are in use, or was edited by"
              + " hand. {}",
          file.path(),
          file.remedy());
    } else {
      LOG.info("loaded tokens: count={}", reload.found().tokens().size());
    }
    if (!reload.previous().equals(TokenSet.EMPTY) && !reload.previous().equals(reload.found())) {
      Map<String, String> fields = new LinkedHashMap<>();
      fields.put("added", reload.found().namesMissingFrom(reload.previous()).toString());
      fields.put("removed", reload.previous().namesMissingFrom(reload.found()).toString());
      auditLog.writeReload(file.path(), fields, reload.isStale() ? "stale_file" : "");
    }
  }

  @Override
  public Optional<Principal> authenticate(String credentials) {
    return Secret.parse(credentials).flatMap(this::verify).map(TokenRegistry::toPrincipal);
  }

  @Override
  public Optional<ScramUser> findScramUser(String name, ScramMechanism mechanism) {
    Optional<Token> match = findByName(name);
    if (match.isEmpty()) {
      pollNow();
      match = findByName(name);
    }
    return match
        .filter(token -> !token.isExpired(clock.instant()))
        .map(token ->
            new ScramUser(
                toPrincipal(token),
                token.scramVerifiers().stream()
                    .filter(verifier -> verifier.mechanism() == mechanism)
                    .findAny()));
  }

  private Optional<Token> findByName(String name) {
    return tokensById().values().stream().filter(token -> token.name().equals(name)).findAny();
  }

  private Optional<Token> verify(Secret secret) {
    Token token = tokensById().get(secret.id());
    if (token == null) {
      pollNow();
      token = tokensById().get(secret.id());
    }
    return token != null
            && MessageDigest.isEqual(secret.hash(), HexFormat.of().parseHex(token.hash()))
            && !token.isExpired(clock.instant())
        ? Optional.of(token)
        : Optional.empty();
  }

  /** Checks the file on the reload thread, and blocks until the check has finished. */
  public void pollNow() {
    try {
      reloadExecutor.submit(this::poll).get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | RejectedExecutionException e) {
      LOG.debug("skipped token reload", e); // the server is stopping
    }
  }

  private static Principal toPrincipal(Token token) {
    return new Principal(
        token.name(), token.permissions(), token.limits(), token.id(), Authentication.TOKEN);
  }

  @Override
  public Stream<Permissions> issuedPermissions() {
    Instant now = clock.instant();
    return tokensById().values().stream()
        .filter(token -> !token.isExpired(now))
        .map(Token::permissions);
  }

  @Override
  public boolean isValid(Principal principal) {
    Token token = tokensById().get(principal.credentialId());
    return token != null
        && !token.isExpired(clock.instant())
        && toPrincipal(token).equals(principal);
  }

  @Override
  public boolean mayBeRevoked(Principal principal) {
    CommittedTokens source = committed;
    return principal.authentication() == Authentication.TOKEN
        && source != null
        && source.isExpired()
        && !isCreatedDuringIsolation(principal.credentialId(), source);
  }

  /**
   * Returns whether a token was added to the local file after this node had lost contact. No other
   * node knows such a token, so none can have revoked it.
   */
  private boolean isCreatedDuringIsolation(String id, CommittedTokens source) {
    Lookup current = lookup();
    Token token = current.byId().get(id);
    return token != null
        && token.createdAt().isAfter(clock.instant().minus(source.timeSinceConfirmation()))
        && !current.committedIds().contains(id);
  }

  @Override
  public boolean mayLackCredentials() {
    CommittedTokens source = committed;
    return source != null && source.isIsolated();
  }

  @Override
  public Optional<String> warning() {
    return isFileIgnored
        ? Optional.of("the token file is ignored, and the previous tokens stay valid: see the log")
        : Optional.empty();
  }

  @Override
  public void close() {
    reloadExecutor.shutdownNow();
  }
}
