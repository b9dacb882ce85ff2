package io.ottla.security.token;

import io.ottla.security.authentication.Authentication;
import io.ottla.security.authentication.Authenticator;
import io.ottla.security.authentication.Principal;
import io.ottla.security.scram.ScramMechanism;
import java.io.IOException;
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
 * The tokens that a running server accepts. A thread of its own looks at the file four times a
 * second, so a revoked token is out within a second. It also looks when an unknown token comes, as
 * the token may be new. Thread-safe.
 *
 * <p>While the file is missing or damaged, the tokens that were read last remain valid. A file that
 * was lost must not lock everybody out, nor let anybody in.
 */
public final class TokenRegistry implements Authenticator, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(TokenRegistry.class);
  private static final Duration LOOK_EVERY = Duration.ofMillis(250);

  private final TokenFile file;
  private final InstantSource clock;
  private final ScheduledExecutorService watch =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("token-watch").factory());

  private volatile Map<String, Token> byId = Map.of();

  /** The state of the file when it was last read. Used by the watch, after the start. */
  private @Nullable FileStamp read;

  /** The last failure that was logged; empty after a success. Used by the watch. */
  private String complained = "";

  /** Tells two contents of the file apart. Each change of a token makes a new file. */
  private record FileStamp(FileTime modified, long sizeBytes, @Nullable Object key) {}

  private TokenRegistry(TokenFile file, InstantSource clock) {
    this.file = file;
    this.clock = clock;
  }

  /**
   * Reads the tokens and begins to watch their file.
   *
   * @throws IOException if the file is missing or damaged
   */
  public static TokenRegistry start(TokenFile file, InstantSource clock) throws IOException {
    TokenRegistry tokens = new TokenRegistry(file, clock);
    tokens.readIfChanged();
    long everyMillis = LOOK_EVERY.toMillis();
    var _ =
        tokens.watch.scheduleWithFixedDelay(
            tokens::look, everyMillis, everyMillis, TimeUnit.MILLISECONDS);
    return tokens;
  }

  private void look() {
    try {
      readIfChanged();
      complained = "";
    } catch (IOException | RuntimeException | Error e) {
      read = null;
      if (!complained.equals(e.toString())) {
        complained = e.toString();
        LOG.error("tokens cannot be read, the last ones remain valid: {}", complained);
      }
    }
  }

  private void readIfChanged() throws IOException {
    BasicFileAttributes now = Files.readAttributes(file.path(), BasicFileAttributes.class);
    FileStamp stamp = new FileStamp(now.lastModifiedTime(), now.size(), now.fileKey());
    if (stamp.equals(read)) {
      return;
    }
    List<Token> tokens = file.read();
    byId = tokens.stream().collect(Collectors.toUnmodifiableMap(Token::id, Function.identity()));
    read = stamp;
    LOG.info("tokens read: count={}", tokens.size());
  }

  @Override
  public Optional<Principal> authenticate(String credentials) {
    return Secret.parse(credentials).flatMap(this::find).map(TokenRegistry::principal);
  }

  @Override
  public Optional<Claimed> claimed(String name, ScramMechanism mechanism) {
    Optional<Token> known = named(name);
    if (known.isEmpty()) {
      lookNow();
      known = named(name);
    }
    return known
        .filter(token -> !token.isExpired(clock.instant()))
        .map(
            token ->
                new Claimed(
                    principal(token),
                    token.scram().stream().filter(v -> v.mechanism() == mechanism).findAny()));
  }

  private Optional<Token> named(String name) {
    return byId.values().stream().filter(token -> token.name().equals(name)).findAny();
  }

  private Optional<Token> find(Secret secret) {
    Token token = byId.get(secret.id());
    if (token == null) {
      lookNow();
      token = byId.get(secret.id());
    }
    return token != null
            && MessageDigest.isEqual(secret.hash(), HexFormat.of().parseHex(token.hash()))
            && !token.isExpired(clock.instant())
        ? Optional.of(token)
        : Optional.empty();
  }

  /** Has the watch look, and waits for it. */
  private void lookNow() {
    try {
      watch.submit(this::look).get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | RejectedExecutionException e) {
      LOG.debug("tokens were not looked at", e); // the server is stopping
    }
  }

  private static Principal principal(Token token) {
    return new Principal(
        token.name(), token.rights(), token.limits(), token.id(), Authentication.TOKEN);
  }

  @Override
  public boolean isValid(Principal principal) {
    Token token = byId.get(principal.credentialId());
    return token != null && !token.isExpired(clock.instant()) && principal(token).equals(principal);
  }

  @Override
  public void close() {
    watch.shutdownNow();
  }
}
