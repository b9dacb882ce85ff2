package io.ottla.security.token;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.json.JsonMappers;
import io.ottla.security.authentication.RateLimits;
import io.ottla.security.authorization.Grant;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.authorization.Permissions.Role;
import io.ottla.security.scram.ScramVerifier;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.SerializationFeature;

/**
 * The file of all tokens, which people may read and edit. Thread-safe, also between processes.
 *
 * <pre>{@code
 * {
 *   "version" : 1,
 *   "tokens" : [ {
 *     "id" : "k3F9x2ab",
 *     "name" : "web",
 *     "hash" : "…",                        SHA-256 of the token, 64 hexadecimal digits
 *     "scram" : [ "SCRAM-SHA-256$…" ],     verifiers for Kafka's clients
 *     "role" : null,                       or "admin", "operator"
 *     "grants" : [ "produce:orders-*" ],
 *     "requests_per_second" : null,        limits; null for none
 *     "received_bytes_per_second" : null,
 *     "sent_bytes_per_second" : null,
 *     "requests_at_once" : null,
 *     "created_at" : "2026-01-01T00:00:00Z",
 *     "expires_at" : null
 *   } ]
 * }
 * }</pre>
 *
 * Only its owner may read the file. A file that is damaged, or from a newer build, is never
 * overwritten. Each change holds a lock on the file {@code <name>.lock} beside it.
 */
public final class TokenFile {
  private static final int VERSION = 1;

  /** The locks of this process. A file's lock keeps out other processes only. */
  private static final ReentrantLock ONE_CHANGE_AT_A_TIME = new ReentrantLock();

  private static final ObjectMapper JSON =
      JsonMappers.forPersistedRecords()
          .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
          .enable(SerializationFeature.INDENT_OUTPUT)
          .build();

  private final Disk disk;
  private final Path path;

  /** A change of all tokens. */
  @FunctionalInterface
  interface TokenChange {
    /** Returns the tokens after the change. */
    List<Token> of(List<Token> before) throws TokenRefusedException;
  }

  private record Content(
      @JsonProperty("version") int version, @JsonProperty("tokens") List<Line> tokens) {}

  private record Line(
      @JsonProperty("id") String id,
      @JsonProperty("name") String name,
      @JsonProperty("hash") String hash,
      @JsonProperty("scram") List<String> scram,
      @JsonProperty("role") @Nullable String role,
      @JsonProperty("grants") List<String> grants,
      @JsonProperty("requests_per_second") OptionalLong requestsPerSecond,
      @JsonProperty("received_bytes_per_second") OptionalLong receivedBytesPerSecond,
      @JsonProperty("sent_bytes_per_second") OptionalLong sentBytesPerSecond,
      @JsonProperty("requests_at_once") OptionalLong requestsAtOnce,
      @JsonProperty("created_at") Instant createdAt,
      @JsonProperty("expires_at") @Nullable Instant expiresAt) {
    static Line of(Token token) {
      return new Line(
          token.id(),
          token.name(),
          token.hash(),
          token.scram().stream().map(ScramVerifier::toString).toList(),
          token.rights().role().map(Role::text).orElse(null),
          token.rights().grants().stream().map(Grant::toString).toList(),
          token.limits().requests(),
          token.limits().receivedBytes(),
          token.limits().sentBytes(),
          token.limits().requestsAtOnce(),
          token.createdAt(),
          token.expiresAt().orElse(null));
    }

    Token token() {
      return new Token(
          id,
          name,
          hash,
          scram.stream().map(ScramVerifier::parse).toList(),
          new Permissions(
              Optional.ofNullable(role).map(Role::parse),
              grants.stream().map(Grant::parse).toList()),
          new RateLimits(
              requestsPerSecond, receivedBytesPerSecond, sentBytesPerSecond, requestsAtOnce),
          createdAt,
          Optional.ofNullable(expiresAt));
    }
  }

  /** Creates an instance for a file that may be missing. */
  public TokenFile(Disk disk, Path path) {
    this.disk = disk;
    this.path = path.toAbsolutePath();
  }

  /** The place of the file. */
  public Path path() {
    return path;
  }

  /** Returns whether the file exists. */
  public boolean exists() throws IOException {
    return disk.exists(path);
  }

  /**
   * Reads all tokens.
   *
   * @throws IOException if the file is missing, cannot be read or is not a file of tokens. The
   *     message says what is wrong, and has no secret
   */
  public List<Token> read() throws IOException {
    return parse(disk.readAll(path));
  }

  private List<Token> parse(byte[] bytes) throws IOException {
    List<Token> tokens = new ArrayList<>();
    try {
      Content content = JSON.readValue(bytes, Content.class);
      if (content.version() != VERSION) {
        throw new IOException(
            path + " has version " + content.version() + "; this build knows version " + VERSION);
      }
      for (Line line : content.tokens()) {
        tokens.add(line.token());
      }
    } catch (JacksonException | IllegalArgumentException | NullPointerException e) {
      throw new IOException(path + " is not a file of tokens: " + reason(e), e);
    }
    checkUnique(tokens);
    return List.copyOf(tokens);
  }

  private static String reason(RuntimeException e) {
    return switch (e) {
      case JacksonException json when json.getLocation() != null ->
          "line " + json.getLocation().getLineNr() + ": " + json.getOriginalMessage();
      case JacksonException json -> json.getOriginalMessage();
      case NullPointerException _ -> "a field of a token is missing";
      default -> String.valueOf(e.getMessage());
    };
  }

  private void checkUnique(List<Token> tokens) throws IOException {
    Set<String> seen = new HashSet<>();
    for (Token token : tokens) {
      if (!seen.add("name " + token.name()) || !seen.add("id " + token.id())) {
        throw new IOException(path + " has the token " + token.name() + " twice");
      }
    }
  }

  /** Returns the whole file as a text. */
  public String text() throws IOException {
    byte[] bytes = disk.readAll(path);
    parse(bytes);
    return new String(bytes, StandardCharsets.UTF_8);
  }

  /**
   * Replaces the whole file durably, if it still has this text. Otherwise, somebody has changed it
   * meanwhile, and nothing is done.
   */
  public void replace(String before, String after) throws IOException {
    byte[] bytes = after.getBytes(StandardCharsets.UTF_8);
    parse(bytes);
    locked(
        () -> {
          if (text().equals(before)) {
            disk.writeDurably(path, bytes);
          }
        });
  }

  /**
   * Replaces the tokens by what {@code change} makes of them, durably. A missing file counts as one
   * without tokens. If the change is refused, nothing is changed.
   */
  void change(TokenChange change) throws IOException, TokenRefusedException {
    locked(
        () -> {
          List<Token> changed = change.of(exists() ? read() : List.of());
          disk.writeDurably(path, bytes(changed));
        });
  }

  /** Returns the text that the file would have after a change, and changes nothing. */
  String changed(String before, TokenChange change) throws IOException, TokenRefusedException {
    List<Token> tokens = parse(before.getBytes(StandardCharsets.UTF_8));
    return new String(bytes(change.of(tokens)), StandardCharsets.UTF_8);
  }

  private static byte[] bytes(List<Token> tokens) {
    return JSON.writeValueAsBytes(new Content(VERSION, tokens.stream().map(Line::of).toList()));
  }

  /** A step that may change the file. */
  private interface FileStep<E extends Exception> {
    void run() throws IOException, E;
  }

  /** Runs a step while nobody else changes the file, neither here nor in another process. */
  private <E extends Exception> void locked(FileStep<E> step) throws IOException, E {
    ONE_CHANGE_AT_A_TIME.lock();
    try {
      disk.createDirectories(path.getParent());
      try (FileChannel lock =
              FileChannel.open(
                  path.resolveSibling(path.getFileName() + ".lock"),
                  StandardOpenOption.CREATE,
                  StandardOpenOption.WRITE);
          var _ = lock.lock()) {
        step.run();
      }
    } finally {
      ONE_CHANGE_AT_A_TIME.unlock();
    }
  }
}
