package io.ottla.security.token;

import io.ottla.security.authentication.Authentication;
import io.ottla.security.authentication.Authenticator;
import io.ottla.security.authentication.Principal;
import io.ottla.security.scram.ScramMechanism;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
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
 * <p>While the file is missing or corrupt, the last loaded tokens remain valid. Losing the file
 * must neither lock out all clients nor disable authentication.
 *
 * <p>In a multi-node deployment, the committed tokens take precedence until the file is known to
 * include them. A revocation therefore takes effect even if the file cannot be written.
 */
public final class TokenRegistry implements Authenticator, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(TokenRegistry.class);

  /** How often the file is checked. The API promises that a revocation applies within a second. */
  static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  private final TokenFile file;
  private final InstantSource clock;
  private final ScheduledExecutorService reloadExecutor =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("token-reloader").factory());

  private volatile Map<String, Token> fileTokens = Map.of();

  /** Null in a single-node deployment. */
  private volatile @Nullable CommittedTokens committed;

  /** The committed version that the loaded file equals, or is a local edit of. */
  private volatile String fileBase = "";

  private volatile ParsedTokens parsedCommitted = new ParsedTokens("", Map.of());

  /**
   * The file's attributes at the last load; null forces a reload. After startup, accessed only by
   * the reload thread.
   */
  private @Nullable FileStamp loadedStamp;

  /**
   * The last failure that was logged; empty after a success. Accessed only by the reload thread.
   */
  private String lastLoggedError = "";

  /**
   * Identifies a version of the file. Each update creates a new file, and thus changes the file
   * key.
   */
  private record FileStamp(FileTime modified, long sizeBytes, @Nullable Object fileKey) {}

  private record ParsedTokens(String text, Map<String, Token> byId) {}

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

  private TokenRegistry(TokenFile file, InstantSource clock) {
    this.file = file;
    this.clock = clock;
  }

  /**
   * Loads the tokens and starts monitoring the file for changes.
   *
   * @throws IOException if the file is missing or corrupt
   */
  public static TokenRegistry start(TokenFile file, InstantSource clock) throws IOException {
    TokenRegistry registry = new TokenRegistry(file, clock);
    registry.reloadIfChanged();
    long intervalMillis = POLL_INTERVAL.toMillis();
    var _ =
        registry.reloadExecutor.scheduleWithFixedDelay(
            registry::poll, intervalMillis, intervalMillis, TimeUnit.MILLISECONDS);
    return registry;
  }

  /** Takes the committed tokens into account from now on. */
  public void follow(CommittedTokens tokens) {
    committed = tokens;
  }

  /**
   * Records that the file equals the given committed version, or is a local edit of it. The file is
   * reloaded asynchronously, and is then used until another version is committed.
   */
  public void onFileSynchronized(String committedText) {
    reloadExecutor.execute(
        () -> {
          poll();
          if (loadedStamp != null) {
            fileBase = committedText;
          }
        });
  }

  /** Returns the tokens that are in effect. */
  private Map<String, Token> tokensById() {
    CommittedTokens source = committed;
    String text = source == null ? "" : source.text();
    if (text.isEmpty() || text.equals(fileBase)) {
      return fileTokens;
    }
    return committedById(text);
  }

  private Map<String, Token> committedById(String text) {
    ParsedTokens parsed = parsedCommitted;
    return parsed.text().equals(text) ? parsed.byId() : parseCommitted(text);
  }

  /** Synchronized so that concurrent requests parse a new version only once. */
  private synchronized Map<String, Token> parseCommitted(String text) {
    if (!parsedCommitted.text().equals(text)) {
      List<Token> tokens = List.of();
      try {
        tokens = file.parse(text.getBytes(StandardCharsets.UTF_8));
      } catch (IOException e) {
        LOG.error("failed to parse the replicated tokens, rejecting all tokens", e);
      }
      parsedCommitted = new ParsedTokens(text, indexById(tokens));
    }
    return parsedCommitted.byId();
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
    List<Token> tokens = file.read();
    fileTokens = indexById(tokens);
    loadedStamp = stamp;
    LOG.info("loaded tokens: count={}", tokens.size());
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
        .map(
            token ->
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
  private void pollNow() {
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
    Token token = fileTokens.get(id);
    return token != null
        && token.createdAt().isAfter(clock.instant().minus(source.timeSinceConfirmation()))
        && !committedById(source.text()).containsKey(id);
  }

  @Override
  public boolean mayLackCredentials() {
    CommittedTokens source = committed;
    return source != null && source.isIsolated();
  }

  @Override
  public void close() {
    reloadExecutor.shutdownNow();
  }
}
