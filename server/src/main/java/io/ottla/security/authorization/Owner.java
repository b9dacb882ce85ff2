package io.ottla.security.authorization;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The identity to which producers, consumers and queues belong. It is derived from the name of a
 * principal and not from its credentials, so it stays the same when a token or a certificate is
 * reissued. Serialized as a JSON string. Immutable.
 *
 * @param id {@code token:NAME}, {@code certificate:SUBJECT}, {@code provider:SUBJECT}, {@code
 *     provider(ISSUER):SUBJECT} or {@code anonymous}; 1 to {@link #MAX_CHARS} printable ASCII
 *     characters
 */
public record Owner(@JsonValue String id) implements Comparable<Owner> {
  /** The maximum length of an id, in characters and in bytes. */
  public static final int MAX_CHARS = 128;

  /** The owner of everything that is created while authentication is disabled. */
  public static final Owner ANONYMOUS = new Owner("anonymous");

  private static final Pattern SYNTAX =
      Pattern.compile("anonymous|(token|certificate|provider):.+|provider\\(.+");
  private static final char HASH_SEPARATOR = '#';
  private static final int HASH_BYTES = 16;

  /**
   * Validates the id, and interns it, because much state has the same owner.
   *
   * @throws IllegalArgumentException if it is empty, too long or not printable ASCII
   */
  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  public Owner {
    if (!isValid(id)) {
      throw new IllegalArgumentException(
          "an owner must have 1 to " + MAX_CHARS + " printable ASCII characters");
    }
    id = id.intern();
  }

  /**
   * Returns the owner for a principal. A name that cannot be used verbatim is abbreviated and
   * followed by its hash, so that different names have different owners.
   *
   * @param authentication the name of the authentication method, such as {@code token}
   * @param name the principal's name, of any length
   */
  public static Owner of(String authentication, String name) {
    String id = authentication + ":" + name;
    if (isValid(id) && id.indexOf(HASH_SEPARATOR) < 0) {
      return new Owner(id);
    }
    String suffix = HASH_SEPARATOR + hash(id);
    String prefix = id.substring(0, Math.min(id.length(), MAX_CHARS - suffix.length()));
    return new Owner(prefix.replaceAll("[^ -~]", "?") + suffix);
  }

  /** Parses an id that a user supplied. Returns empty if no principal can have it. */
  public static Optional<Owner> parse(String id) {
    return isValid(id) && SYNTAX.matcher(id).matches()
        ? Optional.of(new Owner(id))
        : Optional.empty();
  }

  /** Returns 64 bits of the id's SHA-256 hash, which are the same in every process. */
  public long fingerprint() {
    return HexFormat.fromHexDigitsToLong(hash(id), 0, 2 * Long.BYTES);
  }

  private static boolean isValid(String id) {
    for (int i = 0; i < id.length(); i++) {
      if (id.charAt(i) < ' ' || id.charAt(i) > '~') {
        return false;
      }
    }
    return !id.isEmpty() && id.length() <= MAX_CHARS;
  }

  private static String hash(String text) {
    try {
      byte[] digest = MessageDigest.getInstance("SHA-256").digest(text.getBytes(UTF_8));
      return HexFormat.of().formatHex(digest, 0, HASH_BYTES);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform provides SHA-256", e);
    }
  }

  @Override
  public int compareTo(Owner other) {
    return id.compareTo(other.id);
  }

  @Override
  public String toString() {
    return id;
  }
}
